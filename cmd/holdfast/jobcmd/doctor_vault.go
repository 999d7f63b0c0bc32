package jobcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/health/timeralarm"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/offsite/friend"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/failure"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

func hintEnrolAgain() remedy.Remedy {
	return remedy.Stepf("enrol this machine again, under another name: %v", remedy.Command{"vault", "join", "--name", "NAME", "--phrase-file", "KIT"})
}

func (e *examination) vaults(ctx context.Context) {
	names, err := e.home.Names()
	names = slices.DeleteFunc(names, e.home.IsAside)
	if ref := e.a.VaultRef(); ref != "" || len(names) == 0 {
		names = []string{""}
		names[0], err = e.home.Find(ref)
	}
	if errors.Is(err, local.ErrNoVault) && e.mayOnlyKeepCopies() {
		e.note(node.Skipped, "keys", remedy.Command{"offsite", "keep"}.Step(), "this machine has no vault, and only keeps copies for friends")
		return
	}
	if err != nil {
		e.failed("keys", fmt.Errorf("%s: %w", e.home.Dir, err))
		return
	}
	for _, e.vault = range names {
		p, err := e.home.Load(e.vault)
		if err != nil {
			e.failed("keys", err)
			continue
		}
		access.HintsAbout(e.a, p)
		e.keys()
		e.travelling(e.config)
		e.notResumed()
		e.cache(e.home.CacheDir(p.Vault))
		err = e.network(ctx)
		store := situation.OfProfile(e.home, e.vault)
		e.folders(ctx, store)
		switch {
		case ctx.Err() != nil:
		case err != nil && store.Alone && store.HasFault():
		case errors.Is(err, replica.ErrNoRight):
			e.failed("grant", err)
		case err != nil:
			e.failed("members", err)
			e.note(node.Skipped, "clock", remedy.Remedy{}, "clock, grant and quota cannot be checked without the members")
		}
	}
	e.vault = ""
}

// mayOnlyKeepCopies reports whether the machine keeps copies for friends, and no vault was asked for.
func (e *examination) mayOnlyKeepCopies() bool {
	return e.a.VaultRef() == "" && friend.Home{Dir: e.home.Dir}.KeepsCopies()
}

func (e *examination) network(ctx context.Context) (err error) {
	s, err := vault.Open(ctx, e.home, e.vault, e.a.Options())
	if err != nil {
		return err
	}
	defer s.Close()
	defer func() {
		if lapse := failure.Lapse(s, err); lapse != nil {
			err = exit.WithRemedy(err, exit.NoRight, lapse.Next...)
		}
	}()
	st, err := s.Replica.Sync(ctx)
	if err != nil {
		return err
	}
	store := situation.Of(e.home.Dir, s.Replica.Charter())
	e.a.SetOwnStore(situation.IsOneStore(s.Replica.Charter()))
	if e.alone = store.Alone; e.alone {
		e.seats(st, s.Replica.Charter().Quorum(), store)
	} else {
		e.members(st, s.Replica.Charter().Quorum())
		e.clock(st.Clock)
	}
	g, err := ledger.ReadGrant(s.Replica.Profile.Grant)
	if err = cmp.Or(s.Replica.CheckGrant(), err); err != nil {
		return err
	}
	if _, enrolled := s.Replica.History.Grants[s.Replica.Device()]; !enrolled {
		e.note(node.Bad, "grant", hintEnrolAgain(), "%s not list this device", e.a.Terms("the members do", "the store does"))
		return nil
	}
	g.Name = s.Replica.History.DeviceRef(s.Replica.Device())
	e.grant(g, s.Replica.Options.Now())
	f := health.Gather(ctx, s, st)
	if g.Rights.CanAppend() {
		e.room(f)
		e.nextBackup(s, f)
	}
	if only := f.Status.Reach.Entrance; only != "" {
		e.note(node.Dubious, "members", health.HintHostName(), "%s", health.EntranceText(only))
	}
	e.storedKits(ctx, s)
	e.ends(f, s.Replica.Device())
	e.concerns(f, g.Rights.CanAppend())
	return nil
}

func (e *examination) members(st poll.Standing, quorum int) {
	text := fmt.Sprintf("%d of %d answer; a backup needs %d", st.Answers, st.Members, quorum)
	hint := remedy.Stepf("check this machine's connection, and ask the operators (%s) to run %v",
		prose.Some(slices.Concat(st.Silent, st.Unproved)), remedy.Command{"node", "doctor", "--dir", "DIR"})
	if len(st.Refused) > 0 {
		text = fmt.Sprintf("%s; a backup needs %d", st.Refusals(), quorum)
		hint = remedy.Stepf("%v names the next step", remedy.Command{"status"})
	}
	switch {
	case st.Answers < quorum:
		e.note(node.Bad, "members", hint, "%s", text)
	case len(st.Older) > 0:
		e.note(node.Bad, "members", remedy.Command{"check"}.Step(), "they show an older history than this machine has seen")
	case st.Answers < st.Members:
		e.note(node.Dubious, "members", hint, "%s", text)
	default:
		e.good("members", "%s", text)
	}
}

func (e *examination) clock(ahead time.Duration) {
	const hint = "turn on network time, on Linux with timedatectl set-ntp true"
	switch {
	case ahead > 0:
		e.note(node.Dubious, "clock", remedy.Remedy{Text: hint}, "%s ahead of the members", prose.FormatSpan(ahead))
	case ahead < 0:
		e.note(node.Dubious, "clock", remedy.Remedy{Text: hint}, "%s behind the members", prose.FormatSpan(-ahead))
	default:
		e.good("clock", "within %s of the members", prose.FormatSpan(ledger.ClockSkew))
	}
}

func (e *examination) grant(g ledger.Grant, now time.Time) {
	text := fmt.Sprintf("device %s has %s rights", g.Name, g.Rights)
	if g.Expires != 0 {
		text += " until " + typed.FormatTime(ledger.Time(g.Expires))
	}
	if g.Expires != 0 && ledger.NoticeDue(ledger.Time(g.Expires), now) {
		e.note(node.Dubious, "grant", failure.HintRenewDevice(g.Name), "%s", text)
		return
	}
	e.good("grant", "%s", text)
}

// ends notes what else runs out. Whether backups still work is another check.
func (e *examination) ends(f health.Facts, own ident.PublicKey) {
	others := slices.DeleteFunc(slices.Clone(f.Ends), func(end holders.End) bool { return end.Key == own })
	for _, n := range health.NoticesOf(others) {
		e.note(node.Dubious, string(n[0].Kind), n.Next(f.Charter), "%s", n.Text())
	}
}

// room leaves a vault with too few nodes to nextBackup.
func (e *examination) room(f health.Facts) {
	room := f.Status.Capacity
	if e.alone { // its operators are only seats
		room.LimitedBy = nil
	}
	switch text := health.RoomText(room); {
	case !room.Known:
		e.note(node.Skipped, "quota", remedy.Command{"status"}.Step(), "the capacity cannot be measured while too few %s take data", e.a.Terms("nodes", "disks"))
	case !room.Low():
		e.good("quota", "%s", text)
	case e.alone && !room.Quota:
		e.note(node.Dubious, "quota", remedy.Stepf("%v", f.Store.MakeRoom()), "%s", text)
	default:
		e.note(node.Dubious, "quota", remedy.Stepf("%v", f.NextForRoom()), "%s", text)
	}
}

func (e *examination) nextBackup(s *vault.Session, f health.Facts) {
	switch st, standing := f.Status, f.Standing; {
	case s.Replica.Profile.CheckKeys() != nil:
		e.failed("backup", s.Replica.Profile.CheckKeys())
	case f.Unchecked[health.PartData] != nil:
		e.failed("backup", f.Unchecked[health.PartData])
	case !st.AcceptsBackups():
		hint := f.PlanFor(st.NextForBackups(standing))
		if ways, stuck := diagnosis.WaysOnFor(s); stuck && !f.Store.Alone {
			hint = remedy.Planf("%v; %v", hint, ways.Plan())
		}
		e.note(node.Bad, "backup", remedy.Stepf("%v", hint), "%s", f.RefusesBackups())
	case f.Store.Alone && len(st.Voters.Lost) == 0:
		e.good("backup", "the store takes backups")
	case len(st.Voters.Lost) > 0:
		e.note(node.Dubious, "backup", remedy.Stepf("%v", f.PlanFor(st.NextForVotes(standing))), "%s; %s", st.Voters.Names(), health.UntilStuck(st.Voters))
	default:
		e.good("backup", "enough members vote, and enough nodes have free space")
	}
}

// concerns notes what needs a person, unless another check has it. Only a loss of data is bad: the rest does not stop backups.
func (e *examination) concerns(f health.Facts, backsUp bool) {
	others := append(health.JobKinds(), timeralarm.Stopped, health.RunsOut, health.OperatorLeaving, health.Eviction)
	if backsUp {
		others = append(others, health.NoBackups, health.VotesLost, health.RoomLow)
	}
	for _, c := range health.Doctor.Select(f.Concerns()) {
		switch {
		case slices.Contains(others, c.Kind), c.Kind == health.OperatorAway && slices.Contains(f.Standing.Silent, c.Key):
		case c.Kind == health.DataAtRisk && f.Store.Alone && f.Store.HasFault(): // the check of the store names the cause
		case c.Kind == health.DataLost, c.Kind == health.DataDamaged && c.Wait == 0:
			e.note(node.Bad, "status", remedy.Stepf("%v", c.Plan()), "%s", c.Subject)
		default:
			e.note(node.Dubious, "status", remedy.Stepf("%v", c.Plan()), "%s", c.Subject)
		}
	}
}
