package archtest

import (
	"regexp"
	"strings"
	"testing"
)

// The metrics that commands write into text files are those of docs/ops. The metrics of nodes, of gateways
// and of a backup's result are compared with it in their own packages.
func TestTextFileMetricsAreAsDocumented(t *testing.T) {
	literal, written := regexp.MustCompile(`"(holdfast_\w*[a-z])"`), map[string]bool{}
	for name, source := range readFiles(t, ".go") {
		if strings.HasPrefix(name, "cmd/") && !strings.HasSuffix(name, "_test.go") && strings.Contains(source, "textfile") {
			for _, m := range literal.FindAllStringSubmatch(source, -1) {
				written[m[1]] = true
			}
		}
	}
	documents := readFiles(t, ".md", ".yml")
	for metric := range written {
		if !strings.Contains(documents["docs/ops/README.md"], "`"+metric+"`") {
			t.Errorf("%s is not in docs/ops/README.md", metric)
		}
	}
	named := regexp.MustCompile(`\bholdfast_(?:vault_news|source_|status_|drill_|job_)\w*`)
	for name, text := range documents {
		for _, metric := range named.FindAllString(text, -1) {
			if !written[metric] {
				t.Errorf("%s names %s, which no command writes", name, metric)
			}
		}
	}
}
