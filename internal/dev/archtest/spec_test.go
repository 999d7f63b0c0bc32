package archtest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	specComment = regexp.MustCompile(`(?m)^\s*// SPEC: (.*)$`)
	leadingName = regexp.MustCompile(`^(?:func (?:\([^)]*\) )?|type |const |var )?(\w+)`)
	word        = regexp.MustCompile(`[\pL\pN]+`)
)

// wordsOf drops case, punctuation, markup and the targets of links.
func wordsOf(text string) []string {
	return word.FindAllString(strings.ToLower(linkTarget.ReplaceAllString(text, " ")), -1)
}

// quotations returns what the source's SPEC comments quote. A quotation ends with the first line that ends
// a sentence, or where the comment of the declaration below begins.
func quotations(source string) (all []string) {
	for _, at := range specComment.FindAllStringSubmatchIndex(source, -1) {
		var comment []string
		name := ""
		for line := range strings.Lines("// " + source[at[2]:]) {
			text, ok := strings.CutPrefix(strings.TrimSpace(line), "//")
			if !ok {
				if m := leadingName.FindStringSubmatch(text); m != nil {
					name = m[1]
				}
				break
			}
			comment = append(comment, strings.TrimSpace(text))
		}
		n := 1
		for n < len(comment) && !strings.HasSuffix(comment[n-1], ".") && comment[n] != "" &&
			!strings.HasPrefix(comment[n], "SPEC:") && !strings.HasPrefix(comment[n], name+" ") {
			n++
		}
		all = append(all, strings.Join(comment[:n], " "))
	}
	return all
}

// isQuoted reports whether each part of a quotation, between its omissions, is in the words of the manual.
func isQuoted(manual, quotation string) bool {
	return !slices.ContainsFunc(strings.Split(quotation, "..."), func(part string) bool {
		return !strings.Contains(manual, strings.Join(wordsOf(part), " "))
	})
}

func TestQuotationsAreFound(t *testing.T) {
	const tag = "// SPEC: "
	got := quotations(tag + "A log never\n// expires\n// keep stores it.\nfunc (s *S) keep() {\n\t" + tag + "One rule.\n\t// A remark.\n\treturn\n}\n")
	if want := []string{"A log never expires", "One rule."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	manual := strings.Join(wordsOf("A **log** is [covered](#cover) once, and never expires."), " ")
	if !isQuoted(manual, "a log is covered ... never expires") || isQuoted(manual, "a log is covered ... soon expires") {
		t.Errorf("quotations of %q are judged wrongly", manual)
	}
}

// A rule that the code quotes stands in the documents, word for word.
func TestSpecCommentsQuoteTheDocuments(t *testing.T) {
	var words []string
	for _, page := range readFiles(t, ".md") {
		words = append(words, wordsOf(page)...)
	}
	manual := strings.Join(words, " ")
	for name, source := range readFiles(t, ".go") {
		if !strings.Contains(source, "SPEC:") {
			continue
		}
		for _, q := range quotations(source) {
			if !isQuoted(manual, q) {
				t.Errorf("%s: no document says %q", name, q)
			}
		}
	}
}
