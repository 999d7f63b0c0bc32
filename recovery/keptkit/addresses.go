package keptkit

import (
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// This file holds which nodes' addresses the owner's paper has, and when too few of them are left.

func addressNote(h local.Home, id ident.CID) string { return paperNote(h, id) + "-nodes" }

// NoteAddresses notes that the owner's paper has these addresses of nodes, in place of those noted before.
func NoteAddresses(h local.Home, id ident.CID, addresses []string) error {
	if len(addresses) == 0 || !id.Defined() {
		return nil
	}
	return atomicfile.WriteOwned(addressNote(h, id), []byte(strings.Join(addresses, "\n")), 0o600)
}

// printedAddresses returns the addresses on the paper. A machine that has seen no kit assumes those of the first members.
func printedAddresses(h local.Home, p local.Profile) []string {
	if note, err := local.ReadLimited(addressNote(h, p.Vault), fileLimit); err == nil {
		return strings.Fields(string(note))
	}
	first, _ := p.FirstCharter() // no vault opens without it
	return slices.DeleteFunc(slices.Clone(p.Bootstrap), func(address string) bool {
		return !slices.ContainsFunc(first.Members, func(m ledger.Member) bool { return p2p.PeerID(m.Node) == nodeOf(address) })
	})
}

func nodeOf(address string) string { return address[strings.LastIndex(address, "/")+1:] }

// Entrances says how well the paper's addresses still lead to the vault.
type Entrances struct {
	Working int      // nodes that answer, and are where the paper says
	Better  []string // the addresses of a new kit; none unless Working is too few
}

// EntrancesOf compares the paper with the nodes that an open vault has reached. Sync has to be called before.
func EntrancesOf(rep *replica.Replica) Entrances {
	up := slices.DeleteFunc(rep.Host.Known(), func(n p2p.Node) bool { return rep.Host.PathTo(n.Certificate.Node) == p2p.NoPath })
	return entrances(rep.Charter(), printedAddresses(rep.Home, rep.Profile), up)
}

// SPEC: The addresses are too few if the operators that may fail could take all of them along, and a new kit would have more.
func entrances(ch ledger.Charter, printed []string, up []p2p.Node) Entrances {
	ways := p2p.Ways(up, up)
	working := func(addresses []string) int {
		nodes := map[string]bool{}
		for _, way := range ways {
			if slices.Contains(addresses, way.String()) {
				nodes[nodeOf(way.String())] = true
			}
		}
		return len(nodes)
	}
	e, fresh := Entrances{Working: working(printed)}, lookup.KitAddrs(ch, up, nil)
	if e.Working <= ch.Away() && working(fresh) > e.Working {
		e.Better = fresh
	}
	return e
}
