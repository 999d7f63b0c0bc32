package margin

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/store/seats"
)

// Margin is the two numbers. A loss is that of the operator whom the vault needs most, and all seats of one
// person's store are one loss. A number is 0 once too few operators are left.
type Margin struct {
	BackupsStopAfter int `json:"backups_stop_after"` // so many more losses; 0 if too few operators are left
	DataGoneAfter    int `json:"data_gone_after"`    // so many more losses; 0 if too few operators are left
}

// String returns both numbers as a sentence without a full stop.
func (m Margin) String() string { return m.without("") }

// without is String with the names of the members that are missing, if they are known.
func (m Margin) without(missing string) string {
	noBackups := "no backup is possible" + prose.Mark(missing != "", " without "+missing)
	const noData = "not all data can be read"
	switch backups := "backups stop after " + moreLosses(m.BackupsStopAfter); {
	case m == Margin{}:
		return noBackups + ", and " + noData
	case m.BackupsStopAfter == 0:
		return noBackups + ", and the data is gone after " + moreLosses(m.DataGoneAfter)
	case m.DataGoneAfter == 0:
		return backups + ", and " + noData
	default:
		return fmt.Sprintf("%s, and the data is gone after %d", backups, m.DataGoneAfter)
	}
}

func moreLosses(n int) string {
	if n == 1 {
		return "1 more loss"
	}
	return fmt.Sprintf("%d more losses", n)
}

// Vault is what the ledger says of a vault.
type Vault struct {
	Charter ledger.Charter
	Custody *custody.Map
}

// Losses are what a vault has to do without. Nodes are named by their keys.
type Losses struct {
	Down     []ident.PublicKey // nodes that do not serve
	Leaving  []ident.PublicKey // nodes that still serve, but drain
	Evicting []ident.PublicKey // nodes that have given notice of evicting the vault, or have evicted it
	Voteless []ident.PublicKey // members' nodes that have lost their votes
	Shards   *custody.Loss     // what other nodes lack; nil for nothing
}

// Nodes returns the nodes that are down, leaving, evicting or without votes, each once.
func (l Losses) Nodes() []ident.PublicKey {
	all := slices.Concat(l.Down, l.Leaving, l.Evicting, l.Voteless)
	slices.SortFunc(all, ident.PublicKey.Compare)
	return slices.Compact(all)
}

// After returns the margin that some losses leave.
//
// SPEC: Both numbers count a node as lost while it does not serve, is leaving, or evicts the vault.
func (v Vault) After(l Losses) Margin {
	m := v.byOperators(l)
	for _, store := range v.stores() {
		without := l
		without.Down = slices.Concat(l.Down, store)
		left := v.byOperators(without)
		m = Margin{min(m.BackupsStopAfter, left.BackupsStopAfter+1), min(m.DataGoneAfter, left.DataGoneAfter+1)}
	}
	return m
}

func (v Vault) byOperators(l Losses) Margin {
	lost := slices.Concat(l.Down, l.Leaving, l.Evicting)
	operators := v.Charter.Operators() - v.lostOperators(lost)
	spare := v.membersWithout(l.Nodes()) - v.Charter.Quorum()
	if v.Charter.Roster.IsZero() { // a roster admits operators that the charter does not count
		spare = min(spare, operators-v.OperatorsForCommit())
	}
	m := Margin{BackupsStopAfter: max(spare+1, 0)}
	if v.Custody.Len() == 0 {
		m.DataGoneAfter = v.ofNewData(operators)
		return m
	}
	missing := v.Custody.Loss()
	if l.Shards != nil {
		missing = l.Shards.Clone()
	}
	for _, node := range lost {
		missing.Node(node)
	}
	m.DataGoneAfter = v.Custody.Withstands(missing) + 1
	return m
}

func (v Vault) membersWithout(nodes []ident.PublicKey) (left int) {
	for _, m := range v.Charter.Members {
		if !slices.Contains(nodes, m.Node) {
			left++
		}
	}
	return left
}

// lostOperators counts the admitted operators that have lost every node with a vote or with shards.
func (v Vault) lostOperators(nodes []ident.PublicKey) (count int) {
	if len(nodes) == 0 {
		return 0
	}
	stays := map[ident.PublicKey]bool{}
	note := func(operator, node ident.PublicKey) {
		stays[operator] = stays[operator] || !slices.Contains(nodes, node)
	}
	for _, m := range v.Charter.Members {
		note(m.Operator, m.Node)
	}
	held := v.Custody.Held()
	for i, h := range v.Custody.Holders() {
		if held[i].Shards > 0 || slices.Contains(nodes, h.Node) {
			note(h.Operator, h.Node)
		}
	}
	for operator, hasNode := range stays {
		if !hasNode && v.Charter.Admits(operator) {
			count++
		}
	}
	return count
}

// share is how many shards of a new segment a writer gives one operator.
func (v Vault) share() int {
	return max(v.Charter.Coded().Share(v.Charter.Operators()), 1)
}

// OperatorsForCommit is how many operators must take shards before the members accept a backup. It needs only the charter.
func (v Vault) OperatorsForCommit() int {
	code, share := v.Charter.Coded(), v.share()
	return (min(code.N, code.K+share*v.Charter.Away()) + share - 1) / share
}

// ofNewData returns after how many losses a segment is gone that is spread evenly over so many operators.
func (v Vault) ofNewData(operators int) int {
	code := v.Charter.Coded()
	operators = min(operators, code.N)
	shards := min(code.N, operators*v.share())
	losses := 0
	for ; shards >= code.K && operators > 0; operators-- {
		shards -= (shards + operators - 1) / operators
		losses++
	}
	return losses
}

// stores returns the nodes of each store of one's own. They are on one machine.
func (v Vault) stores() map[string][]ident.PublicKey {
	all := map[string][]ident.PublicKey{}
	note := func(node ident.PublicKey, zone string) {
		if z, isSeat := seats.ParseZone(zone); isSeat {
			all[z.Machine] = append(all[z.Machine], node)
		}
	}
	for _, m := range v.Charter.Members {
		note(m.Node, m.Zone)
	}
	for _, h := range v.Custody.Holders() {
		note(h.Node, h.Zone)
	}
	return all
}
