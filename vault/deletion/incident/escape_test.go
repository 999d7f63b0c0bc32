//go:build slow

package incident

import (
	"go/build"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
)

// The hash is part of version 1. A quote that follows Go's Unicode tables changes it.
func TestQuoteIsFrozen(t *testing.T) {
	var all strings.Builder
	for r := range rune(0x110000) {
		all.WriteRune(r)
	}
	if sum := ident.SumRaw([]byte(newEscaper().Replace(quote(all.String())))).Hex(); sum != "207ce705c68130b3455cca243f2224626a28f73328f40efc1c6b5f95a89e43ce" {
		t.Errorf("existing exports would not verify: %s", sum)
	}
	for in, want := range map[string]string{
		"Zoë 東京":              `"Zoë 東京"`,
		"a\n\u202e\U000e0041": `"a\u000a\u202e\U000e0041"`,
		"\\\"''’’\uff02":      `"\\\"\'\'\’\’\uff02"`,
		// An emoji since Unicode 15.0 and one since 16.0 are treated alike.
		"\U0001fae8\ufe0f\U0001fae9\ufe0f": "\"\U0001fae8\\ufe0f\U0001fae9\\ufe0f\"",
	} {
		if got := quote(in); got != want {
			t.Errorf("%+q is quoted as %+q", in, got)
		}
	}
}

func TestPageNeedsNoEscapingFromGo(t *testing.T) {
	for _, path := range must(build.ImportDir(".", 0)).Imports {
		if slices.Contains([]string{"html", "html/template", "holdfast/internal/visible"}, path) {
			t.Errorf("the output of %s may change", path)
		}
	}
	silent := regexp.MustCompile(`^\{\{-? ?(if |else|end|range |with |define |template |\$any :?= )`)
	for _, action := range regexp.MustCompile(`\{\{.*?\}\}`).FindAllString(pageTemplate, -1) {
		if !silent.MatchString(action) && !strings.HasSuffix(action, " | text}}") {
			t.Errorf("%s is not escaped", action)
		}
	}
}
