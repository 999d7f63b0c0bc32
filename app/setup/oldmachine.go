package setup

import (
	"context"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// OldMachines returns the devices that this machine may have replaced, and that still have their rights: those with its
// name, or whose last backup is of a folder with the name of one of the paths. If there is none, any with full rights
// may be it. Only the owner knows, so none is revoked without her word.
func OldMachines(ctx context.Context, v *vault.Session, name string, paths []string) []history.Device {
	others := slices.DeleteFunc(v.Replica.History.Devices(), func(d history.Device) bool {
		return d.Grant.Device == v.Replica.Device() || !d.Grant.Rights.CanAppend()
	})
	likely := slices.DeleteFunc(slices.Clone(others), func(d history.Device) bool {
		return d.Grant.Name != local.ShortName(name) && !backedUp(ctx, v, d, paths)
	})
	if len(likely) == 0 {
		likely = slices.DeleteFunc(others, func(d history.Device) bool { return d.Grant.Rights != ledger.Full })
	}
	return slices.DeleteFunc(likely, func(d history.Device) bool { return d.Revoked })
}

func backedUp(ctx context.Context, v *vault.Session, d history.Device, paths []string) bool {
	for _, l := range slices.Backward(v.Replica.History.Lanes[d.Grant.Device]) {
		if !l.MayBeBackup() {
			continue
		}
		snap, err := v.Catalog.Open(ctx, l)
		return err == nil && slices.ContainsFunc(snap.Info.Paths, func(old []byte) bool {
			return slices.ContainsFunc(paths, func(path string) bool { return filepath.Base(path) == filepath.Base(string(old)) })
		})
	}
	return false
}

// FormerSelves returns the participants of this machine's closed network that have its name and are not removed. Known
// is false if the machine has joined none.
func FormerSelves(h local.Home) (former []network.Participant, known bool) {
	n, err := pass.Open(h.Dir)
	if err != nil || n.List == nil {
		return nil, false
	}
	self, known := n.List.Participant(n.Self)
	return slices.DeleteFunc(n.List.Named(self.Name), func(p network.Participant) bool { return p.Key == n.Self }), known
}

// Answering returns the vault's operators that have a node which has answered in this session. Of a member, only the
// node with its vote counts.
func Answering(v *vault.Session) (operators []ident.PublicKey) {
	ch := v.Replica.Charter()
	for _, n := range v.Replica.Host.Known() {
		c := n.Certificate
		m, isMember := ch.Member(c.Operator)
		counts := !isMember || m.Node == c.Node
		hasAnswered := counts && !n.Seen.IsZero()
		if hasAnswered && ch.Admits(c.Operator) && !slices.Contains(operators, c.Operator) {
			operators = append(operators, c.Operator)
		}
	}
	return operators
}
