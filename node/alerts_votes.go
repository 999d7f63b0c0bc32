package node

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// addVoters adds to vaults whose members have lost their votes which ones.
func addVoters(l *members.LostVotes, p *volume.Stores, cert ledger.NodeCertificate, vaults []VaultStatus) {
	lostIn, outdated := map[string]*members.VotersStatus{}, map[string]bool{}
	for _, id := range p.Member.All() {
		ch, err := p.Member.Charter(id)
		if err != nil {
			continue
		}
		own, lost := p.Member.VotesLost(id)
		if v := l.Status(ch, own.Operator, lost); len(v.Lost) > 0 {
			lostIn[id.String()] = &v
			outdated[id.String()] = lost && ch.Number > 1 && ch.Created > cert.Issued
		}
	}
	for i := range vaults {
		vaults[i].Voters, vaults[i].mayBeSuperseded = lostIn[vaults[i].Vault], outdated[vaults[i].Vault]
	}
}

// thisNode stands for the node itself among the names of those that have lost their votes.
const thisNode = ""

// ofVotes has one alert for each operator that has lost its votes: one lost disk affects all of its vaults.
func ofVotes(s Status) (list []Alert) {
	lostBy := map[string][]VaultStatus{}
	for _, vault := range s.Vaults {
		v := vault.Voters
		if v == nil {
			continue
		}
		if v.Own {
			lostBy[thisNode] = append(lostBy[thisNode], vault)
		}
		for _, name := range v.Lost {
			if name != thisNode && (!v.Own || name != s.Name) {
				lostBy[name] = append(lostBy[name], vault)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(lostBy)) {
		list = append(list, ofVoter(name, lostBy[name]))
	}
	return list
}

// ofVoter says which of the vaults comes closest to a standstill, and who can prevent it.
func ofVoter(name string, vaults []VaultStatus) Alert {
	renew := remedy.Stepf("%v gives the operators new vote keys", remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"})
	worst := slices.MinFunc(vaults, func(a, b VaultStatus) int { return a.Voters.MayLose() - b.Voters.MayLose() })
	v := worst.Voters
	one := Alert{Severity: Warning, Category: "votes", about: name, Remedy: remedy.Stepf("tell the vault's owner: %v", renew), ownersToEnd: true}
	one.Text = cmp.Or(name, "this node") + " has lost its votes"
	if len(vaults) > 1 {
		one.Text += fmt.Sprintf(" in %d vaults", len(vaults))
		one.Remedy = remedy.Stepf("tell the vaults' owners: %v. %v marks these vaults with \"voters\"", renew, remedy.Command{"node", "status", "--json", "--dir", "DIR"})
	}
	needsOwner := func(v VaultStatus) bool { return !v.Voters.Follows || v.Voters.MayLose() < 0 }
	if !slices.ContainsFunc(vaults, needsOwner) {
		one.Remedy = remedy.Stepf("a rebuilt server gets its vote again once the other operators have admitted it with %v; %v says who has not",
			remedy.Command{"network", "admit", "NAME"}, remedy.Command{"network", "status"})
		one.ownersToEnd = false
	}
	if worst.Report != nil && worst.LacksQuorum() {
		one.Remedy = remedy.Stepf("the vault lacks a quorum for new vote keys; tell the vault's owner to run %v", remedy.Command{"status"})
	}
	if name == thisNode {
		one.Remedy = remedy.Stepf("%v%v", unlessSuperseded(vaults), one.Remedy)
	}
	one.Text += fmt.Sprintf(": %d of %d operators of vault %s have lost their votes (%s), and ",
		len(v.Lost), v.Members, worst.Vault, strings.Join(v.Lost, ", "))
	if v.MayLose() < 0 {
		one.Text += "no backup is possible any more"
	} else {
		one.Text += fmt.Sprintf("no backup is possible once %d have lost them", v.Members-v.Quorum+1)
	}
	if name == thisNode || v.MayLose() < 0 {
		one.Severity = Critical
	}
	return one
}

// unlessSuperseded begins a hint that renews votes, because a renewal could hand them back to a server that was replaced.
func unlessSuperseded(vaults []VaultStatus) remedy.Remedy {
	stop := remedy.Stepf("that one has the votes, so stop this one for good: %v; otherwise ", remedy.Command{"node", "service", "remove", "--dir", "DIR"})
	mayBe := slices.ContainsFunc(vaults, func(v VaultStatus) bool { return v.mayBeSuperseded })
	return stop.When("if this server was rebuilt from its saved keys on another machine").OnlyIf(mayBe)
}

// examineVotes finds what its alerts say, and nothing where no member has lost its votes.
func examineVotes(s Status) (found []Finding) {
	for _, a := range ofVotes(s) {
		found = append(found, dubious(checkVotes, a.Remedy, "%s", a.Text))
	}
	return found
}
