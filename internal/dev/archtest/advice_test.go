package archtest

import (
	"regexp"
	"strings"
	"testing"
)

func TestOnlyHoldingsDecidesWhatCanBeRead(t *testing.T) {
	counts := regexp.MustCompile(`[<>]=? seats\.Readable| seats\.Readable [<>]|ledger\.Withstands\(`)
	for name, source := range programSources(t) {
		if found := counts.FindString(linesWith(source, "seats.Readable", "ledger.Withstands")); found != "" && !strings.HasPrefix(name, "placement/holdings/") {
			t.Errorf("%s has %q; ask package holdings", name, found)
		}
	}
}

func TestNoDecisionSearchesAHint(t *testing.T) {
	searches := regexp.MustCompile(`(strings\.(Contains|Cut|Index)|MatchString)\([^,()]*\.(Hint|Next)\b|[=!]= (exit\.)?HintNothing`)
	for name, source := range programSources(t) {
		if !hasAny(source, ".Hint", ".Next", "HintNothing") {
			continue
		}
		if found := searches.FindString(source); found != "" {
			t.Errorf("%s has %q; decide by the kind of the remedy", name, found)
		}
	}
}
