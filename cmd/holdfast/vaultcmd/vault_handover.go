package vaultcmd

import (
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/paper"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/follow"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// afterHandover renews the kit's addresses if seats have left since an earlier charter, and says what follows.
// Silent are the nodes that did not answer before. The change is in force, so a failure is only a warning.
func afterHandover(a *cli.App, s *vault.Session, before ledger.Charter, silent []ident.PublicKey, kit local.Kit, kitFile string) {
	var m messages.Handover
	var running []string
	for _, seat := range follow.HandedOver(s.Replica.Chain(), before) {
		m.Seats = append(m.Seats, seat.Name)
		if !slices.Contains(silent, seat.Node) {
			running = append(running, seat.Name)
		}
	}
	if len(m.Seats) == 0 {
		return
	}
	m.Addresses = lookup.KitAddrs(s.Replica.Charter(), s.Replica.Host.Known(), kit.Bootstrap)
	_ = keptkit.NoteAddresses(s.Replica.Home, s.Replica.Vault(), m.Addresses) // otherwise status asks for them again
	m.Renewed = prose.ListOf(renewKit(a, s, kitFile, m.Addresses))
	a.Report(m, func() {
		if len(running) > 0 {
			a.PrintSentence(a.Sprintf("keep %s running while the data moves; %v says when it is no longer needed", prose.Some(running), remedy.Command{"status"}))
		} else {
			a.PrintSentence(a.Sprintf("the other nodes rebuild the data of %s; %v says when all is there", prose.Some(m.Seats), remedy.Command{"status"}))
		}
		for _, file := range m.Renewed {
			a.Printf("kit %s has the new addresses\n", cli.FileName(file))
		}
		a.PrintSentence("a kit on paper needs them to find the vault without this machine; " + prose.Mark(len(m.Renewed) > 0, "print it again, or ") + "add these lines:")
		for _, address := range m.Addresses {
			if !slices.Contains(kit.Bootstrap, address) {
				a.Printf("bootstrap: %s\n", address)
			}
		}
	})
}

func renewKit(a *cli.App, s *vault.Session, kitFile string, addresses []string) (renewed []string) {
	files := keptkit.Find(s.Replica.Home, s.Replica.Vault()).Files
	if kitFile != "-" {
		files = append(files, cli.Absolute(kitFile), paper.PagePath(cli.Absolute(kitFile)))
	}
	renewed, err := keptkit.Renew(files, s.Replica.Charter(), addresses)
	if err != nil {
		a.WarnAs(messages.WarnKitOutdated, "a file of the kit keeps the old addresses: %v; for a new page: %v",
			err, remedy.Command{"vault", "paper", "--phrase-file", "KIT", "--page", "FILE"})
	}
	return renewed
}

// adviseOnGrowth says, before anything is changed, if a handover protects nothing, or newcomers get seats only with guardians and time.
func (r *following) adviseOnGrowth(plan follow.Plan) {
	if plan.Growth.Idle {
		warnOfIdleHandover(r.App, plan.Growth.Others)
	}
	ch := r.session.Replica.Charter()
	slow := slices.ContainsFunc(plan.Steps, func(s follow.Step) bool {
		seatWaits := s.Kind == follow.HandsOver && (s.Outcome != follow.Included || plan.Waits)
		getsNoSeat := s.Action == follow.Admit && health.IsSmall(ch)
		return seatWaits || getsNoSeat
	})
	if slow && len(r.facts.Requested) == 0 {
		r.Annotate(func() { r.PrintSentence(r.Sprintf("%v", health.GrowthText(ch))) })
	}
}

// warnOfIdleHandover takes the number of operators outside the store that could have seats.
func warnOfIdleHandover(a *cli.App, others int) {
	next := health.HintCopy()
	if others >= follow.EnoughOthers {
		next = remedy.Stepf("move to a new vault with all operators: %v", health.HintMove())
	}
	a.Warn("this handover protects nothing: the data would still be lost with the store's machine; to survive that, %v", next)
}

// reviewReplacements warns of a handover by --replace that protects nothing.
func reviewReplacements(a *cli.App, s *vault.Session, c charters.Change) {
	var replaced []ident.PublicKey
	for old, successor := range c.Replace {
		if old != successor {
			replaced = append(replaced, old)
		}
	}
	if follow.ProtectsNothing(s.Replica.Chain(), replaced) {
		warnOfIdleHandover(a, len(replaced))
	}
}

// silentMembers returns the nodes that have not answered a session's last Sync.
func silentMembers(s *vault.Session) (nodes []ident.PublicKey) {
	for _, answer := range s.Replica.Heard() {
		if answer.Err != nil {
			nodes = append(nodes, answer.Member.Node)
		}
	}
	return nodes
}

// adviseOnSilentSeat names the way to replace a seat whose store may be dead.
func (r *following) adviseOnSilentSeat(plan follow.Plan) {
	if seat, found := r.facts.SilentSeat(plan); found && !hasStore(r.session) {
		r.Say("%s does not answer; if its machine is gone for good, vote for its removal with %v, and then run this command again",
			seat.Name, remedy.Command{"network", "remove", seat.Key.Short()})
	}
}

func hasStore(s *vault.Session) bool {
	_, err := seats.Load(s.Replica.Home.Dir)
	return err == nil
}
