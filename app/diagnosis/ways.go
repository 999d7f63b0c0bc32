package diagnosis

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/app/messages"
	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// WaysOn is what can be done about a vault in which too few members vote. Whether the silent ones are
// gone for good is known only to their operators.
type WaysOn struct {
	silent []string // empty if all answer, and too many have lost their votes
	store  situation.Store
	Ways   []messages.Way

	ordered remedy.Command // set if the one way is a rescue that need not wait
	frozen  bool           // an unfinished change will still stop backups when the silent ones are back
}

// WaysOnFor returns none while enough members voted in the last Sync. It works on a closed session too.
func WaysOnFor(s *vault.Session) (w WaysOn, stuck bool) {
	v := s.Replica.Voters()
	if len(s.Replica.Heard()) == 0 || v.Accept() || oldvault.Is(s.Replica.Home, s.Replica.Name()) {
		return w, false
	}
	w.silent = s.Replica.StandingOf(s.Replica.Heard()).Silent
	for _, lost := range v.Lost {
		if i := slices.Index(w.silent, lost.Name); i >= 0 {
			w.silent = slices.Delete(w.silent, i, i+1)
		}
	}
	if len(w.silent) == 0 && v.MayLose() >= 0 {
		return w, false
	}
	slices.Sort(w.silent)
	w.frozen = v.LacksAnswers() && v.StoppedBy(s.Replica.Frozen(nil))
	w.store = situation.Of(s.Replica.Home.Dir, s.Replica.Charter()).Heard(v, poll.Standing{})
	if w.store.IsBehindCopy() { // a move from the seats would lack the newest backups
		return w, false
	}
	if w.store.HasFault() {
		w.Ways = []messages.Way{wayByNewDisk(w.store)}
		return w, true
	}
	canRescue := len(w.silent) == 0 && v.Able >= ledger.RescueQuorum(v.Members)
	if canRescue && needsNoWait(w.store, s.Replica.Charter()) {
		w.ordered = situation.ChangeVault("--renew", "--now").With("--vault", s.Replica.Name())
		w.Ways = []messages.Way{{Name: "rescue", Text: "The seats on a new disk need their votes.", Steps: []messages.WayStep{{Command: w.ordered.String()}}}}
		return w, true
	}
	w.Ways = []messages.Way{wayByNewVault(s, max(v.Able+len(v.Lost), listedBeside(s, len(w.silent)))), wayByRescue(s, v.Able, len(w.silent) > 0)}
	return w, true
}

// listedBeside counts the operators of a closed network, without some silent ones. A new vault may use those that this
// one has not admitted.
func listedBeside(s *vault.Session, silent int) (count int) {
	n, err := pass.Open(s.Replica.Home.Dir)
	if err != nil || n.List == nil || n.Name != s.Replica.Charter().Network {
		return 0
	}
	for _, p := range n.List.Participants() {
		if p.Votes() {
			count++
		}
	}
	return count - silent
}

// wayByNewVault names the flag that a vault on the remaining operators alone would need.
func wayByNewVault(s *vault.Session, answering int) messages.Way {
	const enough = 4 // operators, as in setup
	w := messages.Way{Name: "new_vault", Text: "A move carries everything into a new vault, which takes backups at once."}
	if answering < 2 {
		w.Steps = append(w.Steps, messages.WayStep{Text: "A vault needs the nodes of two operators. If there is only one, start another first."})
	}
	if !s.Replica.Rights().CanRead() {
		w.Steps = append(w.Steps,
			messages.WayStep{Text: "This machine may not read the old vault. To move here, it has to, and it keeps full rights in the new one:"},
			messages.WayStep{Command: "holdfast recover --name " + freeName(s, s.Replica.Name()+"-read") + " --phrase-file KIT"})
	}
	command := remedy.Command{"vault", "move", "--vault", s.Replica.Name()}
	if s.Replica.Rights().CanRead() && !s.Replica.Rights().CanAppend() { // a recovered machine has no jobs yet
		command = remedy.Command{"setup", "--move", "--vault", s.Replica.Name()}
	}
	w.Steps = append(w.Steps, messages.WayStep{Command: command.WithIf(answering < enough, "--allow-few-operators").String()})
	return w
}

func wayByRescue(s *vault.Session, kept int, silent bool) messages.Way {
	ch := s.Replica.Charter()
	w := messages.Way{Name: "rescue"}
	if needed := ledger.RescueQuorum(len(ch.Members)); kept < needed {
		w.Text = fmt.Sprintf("Saved node keys do not help now: a rescue needs %d operators that still have their votes, and has %d.", needed, kept)
		return w
	}
	w.Text = "A rescue makes this vault writable again. It waits " + exactSpan(ch.RescueWait()) + prose.Mark(len(ch.Guardians) > 0, " after the guardians' approval") + "."
	if silent {
		w.Steps = []messages.WayStep{
			{Text: "It needs the saved node keys. Each of those operators runs:"},
			{Command: "holdfast node resume --dir DIR --saved-keys FILE"},
			{Command: "holdfast node run --dir DIR"},
		}
	}
	w.Steps = append(w.Steps,
		messages.WayStep{Text: "The owner requests the rescue, and after the wait completes it, with:"},
		messages.WayStep{Command: "holdfast vault change --renew --phrase-file KIT --vault " + s.Replica.Name()})
	return w
}

// freeName returns a name that no vault on this machine has: the wanted one, or that with a number.
func freeName(s *vault.Session, wanted string) string {
	const room = 56 // of 64 bytes
	wanted = wanted[:min(len(wanted), room)]
	name := wanted
	for i := 2; s.Replica.Home.Taken(name); i++ {
		name = fmt.Sprintf("%s-%d", wanted, i)
	}
	return name
}

// exactSpan writes whole seconds as a flag takes them.
func exactSpan(d time.Duration) string {
	switch {
	case d%(24*time.Hour) == 0:
		return fmt.Sprintf("%dd", d/(24*time.Hour))
	case d%time.Hour == 0:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%ds", d/time.Second)
}

// Plan sums the ways up, for a hint or an alarm.
func (w WaysOn) Plan() remedy.Plan {
	hasNoOperators := w.store.Alone || w.store.Elsewhere
	switch {
	case w.store.HasFault(), hasNoOperators && len(w.silent) > 0:
		return w.store.Next()
	case w.ordered != nil:
		return remedy.Plan{{Kind: situation.FinishReplace, Text: "finish replacing the disk", Command: w.ordered}}
	}
	canRescue := len(w.silent) > 0 && len(w.Ways[1].Steps) > 0
	move := remedy.Stepf("carry everything into a new vault with %v%s; %v prints the commands", remedy.Command{"vault", "move"},
		prose.Mark(canRescue, ", or rescue this vault with the saved node keys"), remedy.Command{"status"}).As(situation.KindOf(status.StepMove))
	if len(w.silent) > 0 {
		move = move.When("if " + w.gone())
		move.Names = w.silent
	}
	if w.frozen {
		return append(w.store.Plan(status.Step{Kind: status.StepBringBack, Names: w.silent, ThenFinish: true}), move)
	}
	return remedy.Plan{move}
}

func (w WaysOn) gone() string {
	return "the nodes of " + prose.Some(w.silent) + " are gone for good"
}

// withWaysOn adds the ways on to a failure that a vault's lack of a quorum explains, or the kept room.
func (r Request) withWaysOn(s *vault.Session, err error) error {
	if err != nil && r.planOf(err).Has(situation.AllowVault) {
		return remedy.Fail(err, errkind.Full, situation.ForKeptRoom(s.Replica.Vault().String(), s.Replica.Voters().Accept())...)
	}
	rescueWaits := errors.Is(err, charters.ErrWaits) && s.Replica.Voters().MayLose() < 0
	if !rescueWaits && !errors.Is(err, poll.ErrNoQuorum) && !errors.Is(err, poll.ErrTooFewNodes) && !errors.Is(err, replica.ErrVotesLost) {
		return err
	}
	w, stuck := WaysOnFor(s)
	if !stuck {
		return err
	}
	kind, hint := r.Classify(err)
	if w.store.HasFault() {
		return remedy.Fail(StuckError{fmt.Errorf("%s: %w", w.store.Cause(), err), w}, kind, w.Plan()...)
	}
	if w.ordered != nil {
		return remedy.Fail(StuckError{err, w}, kind, w.Plan()...)
	}
	if errors.Is(err, charters.ErrBeyondRescue) { // its own hint names the move already
		return remedy.Fail(StuckError{err, w}, kind, hint...)
	}
	if noRescue := len(w.silent) == 0 && len(w.Ways[1].Steps) == 0; noRescue && errors.Is(err, replica.ErrVotesLost) {
		hint = remedy.Planf("stored data can be restored") // the vault would refuse new vote keys
	}
	if errors.Is(err, ledger.ErrFrozen) && s.Replica.Voters().LacksAnswers() { // its hint names a change, which needs a quorum
		hint = remedy.Planf("stored data can be restored")
	}
	if v := s.Replica.Voters(); v.LacksAnswers() && w.awaitsOperators() && !denial.In(err) {
		err = stoppedError{err, v, w.silent}
		hint = remedy.Planf("nothing was acknowledged; try again when they are back")
	}
	return remedy.Fail(StuckError{err, w}, kind, append(remedy.Planf("%v", hint), w.Plan()...)...)
}

func (w WaysOn) awaitsOperators() bool {
	return len(w.silent) > 0 && !w.store.Alone && !w.store.Elsewhere
}

// Write prints the ways for a terminal of 80 columns. A command stays on one line, so that it can be copied.
func (w WaysOn) Write(printf func(format string, args ...any)) {
	paragraph := func(indent, text string) {
		for line := range strings.Lines(prose.Wrap(text, 79-len(indent))) {
			printf("%s%s\n", indent, strings.TrimSuffix(line, "\n"))
		}
	}
	if w.store.Alone || w.store.Elsewhere { // the verdict or the hint has the one way
		return
	}
	if w.store.HasFault() {
		paragraph("", "The vault takes no backups while "+w.store.Cause()+".")
	} else if len(w.silent) > 0 {
		paragraph("", "If "+w.gone()+", these are the ways on:")
	} else {
		paragraph("", "Too few operators of the vault have their votes for a backup. The ways on:")
	}
	for _, one := range w.Ways {
		paragraph("  ", one.Text)
		for _, s := range one.Steps {
			if s.Command != "" {
				printf("      %s\n", s.Command)
			} else {
				paragraph("    ", s.Text)
			}
		}
	}
}
