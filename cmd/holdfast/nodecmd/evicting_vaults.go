package nodecmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node"
)

// This file holds how an operator names vaults: by the whole ID, or by the end of it that node usage prints.

// shortID is the fewest characters that can name a vault.
const shortID = 8

// vaultsOf returns the vaults that some arguments name, each once.
func vaultsOf(ctx context.Context, dir string, args []string) (vaults []ident.CID, err error) {
	var known []ident.CID
	for _, arg := range args {
		vault, notWhole := ident.ParseCID(typed.Plain(arg))
		if notWhole != nil {
			if known == nil {
				known = knownVaults(ctx, dir)
			}
			if vault, err = byEnd(known, arg, dir); err != nil {
				return nil, err
			}
		}
		if !slices.Contains(vaults, vault) {
			vaults = append(vaults, vault)
		}
	}
	return vaults, nil
}

func byEnd(known []ident.CID, arg, dir string) (ident.CID, error) {
	end := strings.TrimLeft(typed.Plain(arg), ".")
	found := slices.DeleteFunc(slices.Clone(known), func(v ident.CID) bool { return !strings.HasSuffix(v.String(), end) })
	switch {
	case len(end) < shortID || len(found) == 0:
		return ident.CID{}, exit.WithRemedy(fmt.Errorf("not the ID of a vault on this node: %.80q", arg), exit.Usage, listVaults())
	case len(found) > 1:
		return ident.CID{}, exit.Usagef("%.80q is the end of several IDs, so give the whole one: %s", arg, joined(found))
	}
	return found[0], nil
}

// knownVaults returns those that the node has now, or has counted in any month. What cannot be read names none.
func knownVaults(ctx context.Context, dir string) []ident.CID {
	known := map[ident.CID]bool{}
	status, _ := node.Ask(ctx, dir)
	for _, v := range status.Vaults {
		id, _ := ident.ParseCID(v.Vault)
		known[id] = true
	}
	if reports, err := node.ReadUsage(dir, node.UsageQuery{Now: time.Now()}); err == nil {
		for r := range reports {
			for _, row := range r.Rows {
				known[row.Vault] = true
			}
		}
	}
	delete(known, ident.CID{})
	return slices.SortedFunc(maps.Keys(known), ident.CID.Compare)
}

func joined(vaults []ident.CID) string {
	var ids []string
	for _, v := range vaults {
		ids = append(ids, v.String())
	}
	return strings.Join(ids, " ")
}

func listVaults() remedy.Remedy {
	return remedy.Stepf("list the vaults with %v", remedy.Command{"node", "usage"})
}
