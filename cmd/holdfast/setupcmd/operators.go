package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/node/nodehost"
	"holdfast/p2p/network/pass"
	"holdfast/store/seats"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
)

// survey finds the operators, and chooses those of --operator, or else all, as far as they take data.
func (s *session) survey(ctx context.Context) (err error) {
	s.plan.Offer, err = setup.Survey(ctx, site.Site{Home: s.plan.Home.Dir, Dir: nodehost.DefaultDir()}, s.plan.Addrs, s.now, func(late []setup.Operator) {
		s.Say("waiting a moment for operators that have just joined: %s", namesOf(late))
	})
	if errors.Is(err, pass.ErrNone) {
		return errNowhere()
	}
	if err != nil {
		return err
	}
	if err := s.plan.ChooseOperators(); err != nil {
		return s.refused(err)
	}
	silent := slices.DeleteFunc(slices.Clone(s.plan.Offer.Operators), func(op setup.Operator) bool { return !op.Silent() })
	if s.plan.Written.Kit != nil && len(silent) > 0 { // they may be the ones that know its vault
		return s.unfinished(exit.WithHint(fmt.Errorf("no answer from %s", namesOf(silent)), exit.Network, ""))
	}
	return nil
}

func namesOf(all []setup.Operator) string {
	var names []string
	for _, op := range all {
		names = append(names, visible.Name(op.Name))
	}
	return strings.Join(names, ", ")
}

// whyNot says in an owner's words why an operator cannot be chosen.
func whyNot(o holders.Obstacle) string {
	switch o {
	case "":
		return ""
	case holders.NotFound, holders.Unreachable:
		return "it cannot be reached"
	case holders.Draining:
		return "it is leaving the network"
	case holders.Away:
		return "it has announced an absence"
	case holders.NoSpace:
		return "it is full, or the other operators cannot reach it"
	}
	return o.Text()
}

func (s *session) origin(op setup.Operator) string {
	own := prose.Mark(op.Own, "you, ")
	switch {
	case !s.plan.Offer.Closed:
		return ""
	case len(op.Inviters) == 0:
		return own + "the founder"
	}
	return own + "invited by " + visible.Name(op.Inviters[0].Label)
}

// newMark stands beside a key that the vault before a move did not have.
const newMark = "NEW"

func (s *session) showOperators() {
	s.say("Network %s has %s. Each stores a part of your vault, and none can read it. Compare their fingerprints with them, by telephone or in person.",
		s.plan.Offer.Network, prose.Plural(len(s.plan.Offer.Operators), "operator"))
	for _, op := range s.plan.Offer.Operators {
		notes := strings.TrimSpace(s.origin(op) + prose.Mark(s.plan.IsNewKey(op), "  "+newMark) + prose.Mark(op.Obstacle != "", "  (left out)"))
		s.line("%s", strings.TrimRight(fmt.Sprintf("  %-16s %s  %s", visible.Name(op.Name), op.Key.Short(), notes), " "))
	}
	if slices.ContainsFunc(s.plan.Offer.Operators, s.plan.IsNewKey) {
		s.say("%s marks a key that is not known from the old vault, even if its name is.", newMark)
	}
	if !s.plan.Offer.Closed {
		s.say("This network is open: anyone can join it, under any name.")
	}
	for _, op := range s.plan.Offer.Operators {
		if op.Obstacle != "" {
			s.WarnAs(messages.WarnOperatorLeftOut, "%s (%s) is left out: %s", visible.Name(op.Name), op.Key.Short(), whyNot(op.Obstacle))
		}
	}
}

const (
	// matchWord confirms the fingerprints. It is not yes, because a script at a terminal may have a yes, a no or an
	// empty line for each operator. No such answer may confirm them all, or go on to a later question.
	matchWord = "match"
	// mostMisses is how many other answers end the command, so that such a script does not wait for ever.
	mostMisses = 3
)

var errUnconfirmed = exit.WithHint(errors.New("no vault was created, because the fingerprints were not confirmed"), exit.Usage,
	"compare them, run the same command again, and type "+matchWord+"; a script adds --yes, and --operator with each fingerprint")

// confirmOperators asks once about all chosen operators. After some were left out, it asks again about the others.
//
// SPEC: Enter confirms no fingerprint.
func (s *session) confirmOperators(ctx context.Context) error {
	for misses := 0; misses < mostMisses; {
		s.showChosen()
		var answer string
		err := s.ask(ctx, "Type "+matchWord+" if all fingerprints match, or the names to leave out", &answer, func(string) error { return nil })
		if err != nil {
			return err
		}
		if isOneOf(answer, matchWord) {
			s.summarizes = true
			return nil
		}
		if refused := s.leaveOut(answer); refused != nil {
			misses++
			cli.Writef(s.Err, "  %s\n", visible.Text(prose.OneLine(refused.Error())))
		} else if err := s.refused(s.plan.CheckEnough()); err != nil {
			return err
		}
	}
	return errUnconfirmed
}

// showChosen says what the word would confirm, unless that is plain from the list.
func (s *session) showChosen() {
	if len(s.plan.Chosen) < len(s.plan.Offer.Operators) {
		s.say("Chosen: %s.", namesOf(s.plan.Chosen))
	}
	for _, op := range s.plan.Chosen {
		if isOneOf(op.Name, matchWord) {
			s.say("To leave out the operator that is called %s, type its fingerprint.", matchWord)
		}
	}
}

// leaveOut takes the operators that an answer names from the chosen. It changes nothing if one of them is unknown.
func (s *session) leaveOut(answer string) error {
	refs := strings.Fields(strings.ReplaceAll(answer, ",", " "))
	if len(refs) == 0 || isYes(answer) || isNo(answer) {
		return errors.New("compare each fingerprint with its operator, and then type the word " + matchWord)
	}
	return s.plan.LeaveOut(answer, refs)
}

// patronText warns of one participant behind most of the chosen operators; it is empty if there is none.
func (s *session) patronText() string {
	p, n := setup.Patron(s.plan.Chosen)
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%s stands behind %d of these %d operators. If they are one person, that person can destroy your backups.", visible.Name(p.Label), n, len(s.plan.Chosen))
}

func (s *session) survivalText() string {
	m, relay := s.plan.Offer.Margins(s.plan.Chosen)
	text := fmt.Sprintf("With %d operators, your snapshots survive the loss of any %d.", len(s.plan.Chosen), m.Lost)
	switch {
	case m.Down > 0:
		text += fmt.Sprintf(" New backups go on with %d of them down.", m.Down)
	case relay.Carries == 0:
		text += " New backups need all of them."
	}
	if n := setup.SeatsAmong(s.plan.Chosen); n > 1 {
		text += fmt.Sprintf(" But %d of them are on one machine, and are lost together with it.", n)
		text += prose.Mark(n > m.Lost && n < len(s.plan.Chosen), " The others cannot restore the data without it. "+
			"A copy at a friend can; the friend runs holdfast offsite keep DIR --offer SIZE.")
	}
	if relay.Carries > 0 {
		text += fmt.Sprintf(" %s is the only relay for %d of them, so while it is down, backups and restores may stop. "+
			"Ask a second operator to open a port.", visible.Name(relay.Name), relay.Carries)
	}
	if len(s.plan.Chosen) < setup.EnoughOperators {
		text += " With fewer than 4, one dishonest operator is too many."
	}
	return text
}

// unguardedTexts says what a vault without guardians cannot do.
func (s *session) unguardedTexts() []string {
	count := len(s.plan.Chosen)
	if s.plan.OnStore() {
		count = seats.Count
	}
	replace := fmt.Sprintf("you can replace only %s in the vault's whole life", prose.Plural(setup.MarginsOf(count).Replaceable, "operator"))
	if count < setup.EnoughOperators {
		replace = "you can never replace an operator"
	}
	deletes := fmt.Sprintf("the kit alone can delete everything, in %s, unless you stop it", days(max(s.plan.Span(setup.Retention), s.plan.Span(setup.Cooling))+s.plan.Span(setup.Trash)))
	if s.plan.KitSkipsWaits() {
		deletes = "the kit alone can delete everything, and on this machine at once"
	}
	risks := []string{"if you lose the kit and this machine, the vault is lost", deletes, "you can never lower a waiting time"}
	if consent, _ := s.plan.Follow(); consent.AbsentAfter > 0 { // the creation reports what cannot follow
		return risks
	}
	return append(risks, replace)
}

// noteMissed records the operators that a new vault lacks although the owner has not refused them.
func (s *session) noteMissed(wanted []setup.Operator) {
	missed := s.plan.Missed(wanted)
	if len(missed) == 0 {
		return
	}
	var keys []ident.PublicKey
	for _, op := range missed {
		keys = append(keys, op.Key)
	}
	if err := follow.SaveMissed(s.plan.Home.Dir, s.plan.Written.Vault, keys); err != nil {
		s.Warn("%v", err)
	}
	without := "The vault was made without " + namesOf(missed) + ", which could not take data. When that has changed, "
	if consent, _ := s.plan.Follow(); consent.AbsentAfter > 0 { // the vault exists, so there is no error
		s.todo("add_operators", without+"the other operators run:", remedy.Command{"network", "admit", "NAME"}.String())
		return
	}
	s.todo("add_operators", without+"run:", health.HintFollow().String())
}
