package health

import (
	"strings"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

func departureText(names []string) string {
	if len(names) > 1 {
		return "operators " + prose.Some(names) + " are leaving, and their nodes take no new data"
	}
	return "operator " + names[0] + " is leaving, and its node takes no new data"
}

// departureNext is the owner's one next command when operators leave. Operators are named by
// their keys, since any operator can choose any name.
func departureNext(e holders.End, ch ledger.Charter) remedy.Remedy {
	if e.NoQuorum {
		return quorumFirst()
	}
	if ch.Follows() {
		return departureWhileFollowing(ch)
	}
	r := e.Remedy
	_, seat := ch.Member(e.Key)
	var clauses, flags []string
	for _, s := range r.Steps {
		clauses, flags = append(clauses, remedyText(s)), append(flags, remedyFlags(s)...)
	}
	find, command := "find another operator", situation.ChangeVault(flags...)
	switch {
	case r.Closed:
		find, command, clauses = "have another operator invited", FollowNetwork(), nil
	case len(r.Steps) == 0 && seat:
		command = situation.ChangeVault("--replace", e.Key.String()+"=NEW")
	case len(r.Steps) == 0:
		command = situation.ChangeVault("--admit", "NEW")
	}
	last := ownerRuns(command)
	switch {
	case len(r.Steps) == 0 && r.Unguarded:
		return afterInvitation("the vault cannot do without it: "+find+"; also, ", NextWhileWaiting(ch, r.Pending, command))
	case len(r.Steps) == 0:
		return afterInvitation("the vault cannot do without it: "+find+", then ", last)
	case r.Unguarded:
		return NextWhileWaiting(ch, r.Pending, command)
	case r.Waits && len(ch.Guardians) > 0:
		last = NextWhileWaiting(ch, r.Pending, command)
	case r.Waits:
		clauses = append(clauses, "the change is a request that has to wait, and the same command completes it")
	}
	return last.After(strings.Join(append(clauses, ""), "; "))
}

func remedyText(s holders.Step) string {
	switch {
	case s.New.IsZero():
		return "the other operators are enough"
	case s.New == s.Old:
		return "another of its nodes can take over"
	case s.Stranger:
		return s.Name + " can take over, if you trust that operator and it confirms the key " + s.New.Short()
	}
	return s.Name + " can take over"
}

func remedyFlags(s holders.Step) (flags []string) {
	switch {
	case s.New.IsZero():
	case s.Seat:
		flags = []string{"--replace", s.Old.String() + "=" + s.New.String()}
	default:
		flags = []string{"--admit", s.New.String()}
	}
	if s.Remove {
		flags = append(flags, "--remove-operator", s.Old.String())
	}
	return flags
}
