package health

import (
	"strings"

	"holdfast/internal/format/prose"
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
func departureNext(e holders.End, ch ledger.Charter) string {
	r := e.Remedy
	switch _, seat := ch.Member(e.Key); {
	case r.Closed && len(r.Steps) == 0:
		return "the vault cannot do without it: have another operator invited, then the owner runs: " + HintFollow
	case r.Closed && !r.Unguarded:
		return "the owner runs: " + HintFollow
	case len(r.Steps) == 0 && seat:
		return "the vault cannot do without it: find another operator, then the owner runs: holdfast vault change --replace " +
			e.Key.String() + "=NEW --phrase-file KIT"
	case len(r.Steps) == 0:
		return "the vault cannot do without it: find another operator, then the owner runs: holdfast vault change --admit NEW --phrase-file KIT"
	case r.Unguarded:
		return "replacing it needs guardians, so the owner appoints them first: holdfast vault change --guardian FILE --guardian FILE --phrase-file KIT"
	}
	var clauses, flags []string
	for _, s := range r.Steps {
		clauses, flags = append(clauses, remedyText(s)), append(flags, remedyFlags(s)...)
	}
	if r.Waits {
		clauses = append(clauses, "the change is a request that has to wait, and the same command completes it")
	}
	return strings.Join(clauses, "; ") + "; the owner runs: holdfast vault change " + strings.Join(flags, " ") + " --phrase-file KIT"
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
