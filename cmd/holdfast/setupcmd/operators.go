package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/node/nodehost"
	"holdfast/p2p/network/pass"
	"holdfast/store/seats"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
)

// survey finds the operators, and chooses those of --operator, or else all, as far as they take data.
func (s *session) survey(ctx context.Context) (err error) {
	s.offer, err = setup.Survey(ctx, site.Site{Home: s.home.Dir, Dir: nodehost.DefaultDir()}, s.addrs, s.now, func(late []setup.Operator) {
		s.Say("waiting a moment for operators that have just joined: %s", namesOf(late))
	})
	if errors.Is(err, pass.ErrNone) {
		return errNowhere()
	}
	if err != nil {
		return err
	}
	wanted := map[string]bool{}
	for _, ref := range s.operators {
		op, err := s.offer.Find(ref)
		if err != nil {
			return exit.WithHint(fmt.Errorf("--operator: %w", err), exit.Usage, "the same command with --dry-run, and without --operator, lists the operators")
		}
		wanted[op.Key.String()] = true
	}
	s.chosen = slices.DeleteFunc(slices.Clone(s.offer.Operators), func(op setup.Operator) bool {
		return op.Obstacle != "" || len(wanted) > 0 && !wanted[op.Key.String()]
	})
	if len(wanted) == 0 {
		s.chosen = setup.WithFewerSeats(s.chosen)
	}
	silent := slices.DeleteFunc(slices.Clone(s.offer.Operators), func(op setup.Operator) bool { return !op.Silent() })
	if s.written.Kit != nil && len(silent) > 0 { // they may be the ones that know its vault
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

func (s *session) isChosen(op setup.Operator) bool {
	return slices.ContainsFunc(s.chosen, func(c setup.Operator) bool { return c.Key == op.Key })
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
	case !s.offer.Closed:
		return ""
	case len(op.Inviters) == 0:
		return own + "the founder"
	}
	return own + "invited by " + visible.Name(op.Inviters[0].Label)
}

// newMark stands beside a key that the vault before a move did not have.
const newMark = "NEW"

func (s *session) isNewKey(op setup.Operator) bool {
	return s.replaced != nil && !s.replaced.Admits(op.Key)
}

func (s *session) showOperators() {
	s.say("Network %s has %s. Each stores a part of your vault, and none can read it. Compare their fingerprints with them, by telephone or in person.",
		s.offer.Network, prose.Plural(len(s.offer.Operators), "operator"))
	for _, op := range s.offer.Operators {
		notes := strings.TrimSpace(s.origin(op) + prose.Mark(s.isNewKey(op), "  "+newMark) + prose.Mark(op.Obstacle != "", "  (left out)"))
		s.line("%s", strings.TrimRight(fmt.Sprintf("  %-16s %s  %s", visible.Name(op.Name), op.Key.Short(), notes), " "))
	}
	if slices.ContainsFunc(s.offer.Operators, s.isNewKey) {
		s.say("%s marks a key that is not known from the old vault, even if its name is.", newMark)
	}
	if !s.offer.Closed {
		s.say("This network is open: anyone can join it, under any name.")
	}
	for _, op := range s.offer.Operators {
		if op.Obstacle != "" {
			s.Warn("%s (%s) is left out: %s", visible.Name(op.Name), op.Key.Short(), whyNot(op.Obstacle))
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
		} else if err := s.checkEnough(len(s.chosen)); err != nil {
			return err
		}
	}
	return errUnconfirmed
}

// showChosen says what the word would confirm, unless that is plain from the list.
func (s *session) showChosen() {
	if len(s.chosen) < len(s.offer.Operators) {
		s.say("Chosen: %s.", namesOf(s.chosen))
	}
	for _, op := range s.chosen {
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
	if _, err := s.findOperator(answer); err == nil { // a name may have spaces
		refs = []string{answer}
	}
	kept := slices.Clone(s.chosen)
	for _, ref := range refs {
		named, err := s.findOperator(ref)
		if err != nil {
			return err
		}
		kept = slices.DeleteFunc(kept, func(op setup.Operator) bool { return op.Key == named.Key })
	}
	s.chosen = kept
	return nil
}

// findOperator prefers the chosen: a shop that has joined again has the name of its lost machine.
func (s *session) findOperator(ref string) (setup.Operator, error) {
	if op, err := (setup.Offer{Operators: s.chosen}).Find(ref); err == nil {
		return op, nil
	}
	return s.offer.Find(ref)
}

// checkEnough refuses to go on without an operator that --operator names, since the first charter is hard to change.
// It also refuses too few operators. Only its own flag lifts that.
func (s *session) checkEnough(count int) error {
	for _, ref := range s.operators {
		if op, err := s.offer.Find(ref); err == nil && !s.isChosen(op) {
			return exit.WithHint(fmt.Errorf("no vault was created: operator %s cannot take data now", visible.Name(op.Name)), exit.Network,
				"run the command again when it can, or leave out its --operator")
		}
	}
	hint := "run the command again when more operators can be reached or have joined"
	switch {
	case count >= setup.EnoughOperators, s.few && count >= 2:
		return nil
	case count >= 2:
		hint += "; --allow-few-operators accepts less protection"
	}
	return exit.WithHint(fmt.Errorf("no vault was created: it needs %d operators, and would have %d", setup.EnoughOperators, count), exit.Network, hint)
}

// patronText warns of one participant behind most of the chosen operators; it is empty if there is none.
func (s *session) patronText() string {
	p, n := setup.Patron(s.chosen)
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%s stands behind %d of these %d operators. If they are one person, that person can destroy your backups.", visible.Name(p.Label), n, len(s.chosen))
}

func (s *session) survivalText() string {
	m, relay := s.offer.Margins(s.chosen)
	text := fmt.Sprintf("With %d operators, your snapshots survive the loss of any %d.", len(s.chosen), m.Lost)
	switch {
	case m.Down > 0:
		text += fmt.Sprintf(" New backups go on with %d of them down.", m.Down)
	case relay.Carries == 0:
		text += " New backups need all of them."
	}
	if n := setup.SeatsAmong(s.chosen); n > 1 {
		text += fmt.Sprintf(" But %d of them are on one machine, and are lost together with it.", n)
		text += prose.Mark(n > m.Lost && n < len(s.chosen), " The others cannot restore the data without it. "+
			"A copy at a friend can; the friend runs holdfast offsite keep DIR --offer SIZE.")
	}
	if relay.Carries > 0 {
		text += fmt.Sprintf(" %s is the only relay for %d of them, so while it is down, backups and restores may stop. "+
			"Ask a second operator to open a port.", visible.Name(relay.Name), relay.Carries)
	}
	if len(s.chosen) < setup.EnoughOperators {
		text += " With fewer than 4, one dishonest operator is too many."
	}
	return text
}

// unguardedTexts says what a vault without guardians cannot do.
func (s *session) unguardedTexts() []string {
	count := len(s.chosen)
	if s.onStore() {
		count = seats.Count
	}
	replace := fmt.Sprintf("you can replace only %s in the vault's whole life", prose.Plural(setup.MarginsOf(count).Replaceable, "operator"))
	if count < setup.EnoughOperators {
		replace = "you can never replace an operator"
	}
	deletes := fmt.Sprintf("the kit alone can delete everything, in %s, unless you stop it", days(max(s.span(retention), s.span(cooling))+s.span(trash)))
	if s.kitSkipsWaits() {
		deletes = "the kit alone can delete everything, and on this machine at once"
	}
	return []string{
		"if you lose the kit and this machine, the vault is lost",
		deletes,
		"you can never lower a waiting time",
		replace,
	}
}

// noteMissed records the operators that a new vault lacks although the owner has not refused them.
// A lost machine whose shop has joined again is not one of them. Wanted are those that were chosen before the creation began.
func (s *session) noteMissed(wanted []setup.Operator) {
	var keys []ident.PublicKey
	var missed []setup.Operator
	for _, op := range s.offer.Operators {
		refused := op.Obstacle == "" && !slices.ContainsFunc(wanted, func(w setup.Operator) bool { return w.Key == op.Key })
		isSucceeded := op.Silent() && slices.ContainsFunc(s.chosen, func(c setup.Operator) bool { return c.Name == op.Name })
		if !refused && !isSucceeded && !s.isChosen(op) && op.Obstacle != holders.Draining {
			keys, missed = append(keys, op.Key), append(missed, op)
		}
	}
	if !s.offer.Closed || len(missed) == 0 {
		return
	}
	if err := follow.SaveMissed(s.home.Dir, s.written.Vault, keys); err != nil {
		s.Warn("%v", err)
	}
	s.todo("add_operators", "The vault was made without "+namesOf(missed)+", which could not take data. When that has changed, run:", health.HintFollow)
}
