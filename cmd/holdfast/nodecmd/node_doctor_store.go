package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// storeInPlaceOf returns this machine's store, if no folder was named and the usual one has no node.
func storeInPlaceOf(dir string) (seats.Layout, bool) {
	if _, err := nodeconfig.ReadConfig(dir); !errors.Is(err, nodeconfig.ErrNoNode) || !nodehost.IsDefault(dir) {
		return seats.Layout{}, false
	}
	h, homeless := cli.Home()
	l, none := seats.Load(h.Dir)
	return l, homeless == nil && none == nil && len(l.Active()) > 0
}

// examineStore shows all checks of the first seat, and what the others add to its problems.
func examineStore(ctx context.Context, a *cli.App, l seats.Layout) error {
	if err := ownstore.CheckPresent(l); err != nil {
		return thisstore.Explain(err)
	}
	if err := thisstore.Start(ctx); err != nil {
		return err
	}
	var all []node.Finding
	var ports []string
	for i, seat := range l.Active() {
		found, err := examineNode(ctx, l.NodeDir(seat))
		if err != nil {
			return fmt.Errorf("check %s: %w", seat.Name(), err)
		}
		for _, f := range found {
			isNews := f.Result != node.Good && !slices.ContainsFunc(all, func(seen node.Finding) bool { return seen.Check == f.Check && seen.Result == f.Result })
			if (i == 0 || isNews) && !isByDesign(l, f) {
				all = append(all, f)
			}
		}
		ports = append(ports, strconv.Itoa(seat.Port))
	}
	if l.Listen != "" { // the seats reach each other through any firewall
		all = append(all, node.Finding{
			Check: "firewall", Result: node.Dubious, Text: "this machine cannot tell whether other machines reach the store",
			Hint: "if one cannot join, open the TCP ports " + strings.Join(ports, ", ") + " in this machine's firewall; " +
				"for one outside this network, invite it again with --router auto",
		})
	}
	return PrintFindings(a, all)
}

// isByDesign reports whether a warning is about what every store does: its seats share the capacity of their disks, and
// listen on loopback until the first invitation.
func isByDesign(l seats.Layout, f node.Finding) bool {
	sharesDisk := f.Check == "disk" && slices.Equal(f.Remedy.Command, node.HintOversized().Command)
	isOnLoopback := f.Check == "ports" && l.Listen == ""
	return f.Result == node.Dubious && (sharesDisk || isOnLoopback)
}
