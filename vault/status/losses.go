package status

import (
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/placement/holdings"
	"holdfast/placement/margin"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
)

// This file holds which servers a vault has to do without, for its margin and for the steps that name them.

// grace is the default of the time for which members wait before they give a holder up.
const grace = 24 * time.Hour

// Server is a node that does not serve.
type Server struct {
	Operator string
	Address  string `json:",omitzero"` // the host and port at which it was last known
	Votes    bool   `json:",omitzero"` // it is a member
	Lasting  bool   `json:",omitzero"` // the members have missed it for longer than the grace

	Announced bool `json:",omitzero"` // it has announced this absence, as for a move, and the grace has not passed

	answers bool // it only lacks a volume besides the main one
}

// servers is what a status has found of the nodes that vote or hold shards.
type servers struct {
	down         []Server
	now, lasting margin.Losses // without single shards
	sound        []string      // the members that answer, and stay
	outdated     []string      // the members without votes whose certificates are older than the charter
}

// noteServers needs the holders' answers.
func (insp *Inspector) noteServers(st *Status, reports []ledger.AuditReport) {
	s, names := &st.servers, map[ident.PublicKey]string{}
	isDown := map[ident.PublicKey]bool{}
	for _, h := range st.Holders {
		names[h.Node], isDown[h.Node] = h.Name, h.silent() || h.failed
	}
	for _, a := range insp.Heard() {
		names[a.Member.Node] = a.Member.Name
		if slices.ContainsFunc(st.Voters.Lost, func(m replica.LostMember) bool { return m.Operator == a.Member.Operator }) {
			s.now.Voteless, isDown[a.Member.Node] = append(s.now.Voteless, a.Member.Node), false
		} else if a.Err != nil {
			isDown[a.Member.Node] = true
		}
	}
	nodes, draining := slices.SortedFunc(maps.Keys(names), ident.PublicKey.Compare), insp.draining()
	var hosts map[ident.PublicKey]string
	if slices.ContainsFunc(nodes, func(node ident.PublicKey) bool { return isDown[node] }) {
		hosts = addressbook.Hosts(insp.Host.Book, insp.Host.Network(), nodes)
	}
	for _, node := range nodes {
		_, votes := st.charter.MemberByNode(node)
		lasting := hasLasted(reports, node, insp.holders.MinAuditors(), st.Asked)
		switch {
		case isDown[node]:
			audited, _ := holders.Audited(reports, node, insp.holders.MinAuditors())
			server := Server{
				Operator: names[node], Address: hosts[node], Votes: votes, Lasting: lasting, Announced: audited.State == ledger.HolderAway && !lasting,
				answers: slices.ContainsFunc(st.Holders, func(h HolderStatus) bool { return h.Node == node && h.lacksVolume }),
			}
			s.now.Down, s.down = append(s.now.Down, node), append(s.down, server)
			if lasting {
				s.lasting.Down = append(s.lasting.Down, node)
			}
		case draining[node]:
			s.now.Leaving = append(s.now.Leaving, node)
			if votes || lasting { // a drain without a seat may end by itself
				s.lasting.Leaving = append(s.lasting.Leaving, node)
			}
		case votes:
			s.sound = append(s.sound, names[node])
		}
	}
	s.lasting.Voteless, s.outdated = s.now.Voteless, insp.Outdated()
	slices.SortStableFunc(s.down, func(a, b Server) int { return strings.Compare(a.Operator, b.Operator) })
}

// hasLasted reports whether the members' audits have missed a node, or seen it drain, for longer than the grace.
func hasLasted(reports []ledger.AuditReport, node ident.PublicKey, auditors int, now time.Time) bool {
	h, _ := holders.Audited(reports, node, auditors)
	answersOrIsExcused := slices.Contains([]ledger.HolderState{ledger.HolderAway, ledger.HolderFailed, ledger.HolderDraining}, h.State)
	isOld := answersOrIsExcused && h.Since > 0 && now.Sub(ledger.Time(h.Since)) >= grace
	return isOld || h.State == ledger.HolderGone
}

func (insp *Inspector) draining() map[ident.PublicKey]bool {
	all := map[ident.PublicKey]bool{}
	for _, n := range insp.Host.Known() {
		all[nodeOf(n)] = !n.Seen.IsZero() && n.State == p2p.Draining
	}
	return all
}

// Down lists the servers that vote or hold shards, and do not serve.
func (st Status) Down() []Server { return st.servers.down }

// downOf lists the servers of some operators that do not serve.
func (st Status) downOf(operators []string) []Server {
	return slices.DeleteFunc(slices.Clone(st.Down()), func(s Server) bool { return !slices.Contains(operators, s.Operator) })
}

// LackingVolumes names the operators whose nodes all answer, although one of them lacks a volume.
func (st Status) LackingVolumes() []string {
	return st.namesOf(func(h HolderStatus) bool {
		return h.lacksVolume && !slices.ContainsFunc(st.downOf([]string{h.Name}), func(s Server) bool { return !s.answers })
	})
}

// partialOf is LackingVolumes for some operators.
func (st Status) partialOf(operators []string) []string {
	return slices.DeleteFunc(st.LackingVolumes(), func(name string) bool { return !slices.Contains(operators, name) })
}

// CountLosses returns after how many more losses backups stop and the data is gone. It counts the nodes of the
// operators that evict the vault as lost too. The report has no level if the holders were not asked.
func (st Status) CountLosses(ends []holders.End) margin.Report {
	if st.held == nil {
		return margin.Report{}
	}
	v, f := margin.Vault{Charter: st.charter, Custody: st.held.Custody()}, margin.Findings{Now: st.servers.now, Lasting: st.servers.lasting}
	f.Now.Shards = st.held.Missing(holdings.Remembered)
	evicts := func(operator ident.PublicKey) bool {
		return slices.ContainsFunc(ends, func(e holders.End) bool { return e.Kind == holders.EndEviction && e.Key == operator })
	}
	for _, h := range st.Holders {
		if evicts(h.Operator) {
			f.Now.Evicting = append(f.Now.Evicting, h.Node)
		}
	}
	for _, m := range st.charter.Members {
		if evicts(m.Operator) {
			f.Now.Evicting = append(f.Now.Evicting, m.Node)
		}
	}
	f.Lasting.Evicting = f.Now.Evicting
	return v.Judge(f)
}

// replacement returns the step for operators that the vault lacks in the long run. Its first name is the member to
// replace. The vault has few replacements, so a member that answers is never given up for another server's fault.
func (st Status) replacement(operators []string) Step {
	down := st.downOf(operators)
	keepsSeat := func(name string) bool {
		hasNoSeat := slices.ContainsFunc(down, func(s Server) bool { return s.Operator == name }) &&
			!slices.ContainsFunc(st.charter.Members, func(m ledger.Member) bool { return m.Name == name })
		return hasNoSeat || slices.Contains(st.servers.sound, name)
	}
	step := Step{Kind: StepReplace, Names: operators, Servers: down, Partial: st.partialOf(operators), Irreplaceable: st.irreplaceable}
	if i := slices.IndexFunc(operators, func(name string) bool { return !keepsSeat(name) }); i >= 0 {
		step.Names = slices.Concat(operators[i:i+1], operators[:i], operators[i+1:])
	} else {
		step.Kind, step.Irreplaceable = StepAddServer, false
	}
	return st.withFolders(step)
}
