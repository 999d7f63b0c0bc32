package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// maxOthers is how many other sources are named beside the latest snapshot.
const maxOthers = 5

// tellOthers says what else the vault holds than the snapshot that was taken for the latest.
func (a *app) tellOthers(ctx context.Context, s *vault.Session, taken catalog.Snapshot) {
	if a.quiet || a.json {
		return // nobody reads it, and it opens every snapshot
	}
	newest, _, err := s.Catalog.Newest(ctx, catalog.Filter{})
	if err != nil {
		return // the command says so if it cannot go on
	}
	var others []string
	for _, snap := range newest {
		if snap.ID() != taken.ID() && !sameSource(snap, taken) {
			others = append(others, fmt.Sprintf("%s of host %s (%s)", sourceText(snap), snap.Info.Host, snap.Link.Time.Format(time.DateTime)))
		}
	}
	begun, _ := s.Catalog.OnlyPartial(ctx, catalog.Filter{}) // an error has ended this above
	for _, snap := range begun {
		others = append(others, fmt.Sprintf("%s of host %s (never finished, as partial snapshot %.8s)", sourceText(snap), snap.Info.Host, snap.ID()))
	}
	if len(others) == 0 {
		return
	}
	if more := len(others) - maxOthers; more > 0 {
		others = append(others[:maxOthers], fmt.Sprintf("%d more", more))
	}
	a.say("this is the latest of %s; the vault also holds %s. --path chooses one, restore --all-hosts takes the newest of each", sourceText(taken), strings.Join(others, ", "))
}

func sameSource(a, b catalog.Snapshot) bool {
	if a.Info.Within && a.Link.Entry.Source != b.Link.Entry.Source {
		return false // another list
	}
	return a.Link.Entry.Lane == b.Link.Entry.Lane && a.Info.Host == b.Info.Host && sourceText(a) == sourceText(b)
}

// sourceText names what was backed up in a few words.
func sourceText(snap catalog.Snapshot) string {
	paths := snap.Names()
	if len(paths) > 2 {
		paths = append(paths[:2:2], fmt.Sprintf("%d more", len(paths)-2))
	}
	return strings.Join(paths, ", ")
}

// hostFolders gives each snapshot a folder that is called as its host. Where several devices of all
// say that they are the same host, each has its key in the name, and so has a source whose path
// differs in case alone from another's: none writes into another's folder, on any disk. The same
// sources get the same folders in every run, whichever was backed up last.
func hostFolders(snaps, all []catalog.Snapshot) []string {
	devices := map[string]map[ident.PublicKey]bool{} // by the folder's name in lower case
	for _, snap := range slices.Concat(snaps, all) {
		name := strings.ToLower(hostFolder(snap.Info.Host))
		if devices[name] == nil {
			devices[name] = map[ident.PublicKey]bool{}
		}
		devices[name][snap.Link.Entry.Lane] = true
	}
	taken := map[string]string{} // folders, and paths in them, in lower case: by whom, and as what
	out := make([]string, len(snaps))
	for rank, i := range bySource(snaps) {
		lane, host := snaps[i].Link.Entry.Lane, hostFolder(snaps[i].Info.Host)
		names := []string{host, host + "-" + lane.Short(), fmt.Sprintf("%s-%s-%d", host, lane.Short(), rank)}
		if len(devices[strings.ToLower(host)]) > 1 {
			names = names[1:]
		}
		for _, out[i] = range names {
			if takeFolder(taken, out[i], snaps[i]) {
				break
			}
		}
	}
	return out
}

// bySource returns the places of snapshots in an order that does not depend on when they were made.
func bySource(snaps []catalog.Snapshot) []int {
	order := make([]int, len(snaps))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int {
		a, b := snaps[i], snaps[j]
		return cmp.Or(a.Link.Entry.Lane.Compare(b.Link.Entry.Lane), cmp.Compare(a.Info.Host, b.Info.Host),
			slices.Compare(pathTexts(a.Info.Paths), pathTexts(b.Info.Paths)))
	})
	return order
}

// takeFolder reports whether a snapshot can be restored into a folder beside what is there.
func takeFolder(taken map[string]string, name string, snap catalog.Snapshot) bool {
	claims := map[string]string{strings.ToLower(name): snap.Link.Entry.Lane.String() + "\x00" + snap.Info.Host}
	for _, p := range pathTexts(snap.Info.Paths) {
		for at := p; at != "/" && at != "."; at = path.Dir(at) {
			claims[strings.ToLower(name+"\x00"+at)] = at
		}
	}
	for key, claim := range claims {
		if first, ok := taken[key]; ok && first != claim {
			return false
		}
	}
	maps.Copy(taken, claims)
	return true
}

// hostFolder makes one path element of what a device calls its host.
func hostFolder(host string) string {
	name := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || strings.ContainsRune(`"*/:<>?\|`, r) {
			return '_'
		}
		return r
	}, typed.Name(host))
	if name = strings.Trim(name, ". "); name == "" {
		return "unnamed"
	}
	if r := []rune(name); len(r) > 60 {
		name = string(r[:60])
	}
	return name
}
