package archtest

import (
	"maps"
	"path"
	"regexp"
	"strings"
	"testing"
)

// programSources returns the Go files of the program, without tests and the tools that build or test it.
func programSources(t *testing.T) map[string]string {
	t.Helper()
	files, tools := readFiles(t, ".go"), regexp.MustCompile(`_test\.go$|test/|^testnet/|^ledger/schedule/|^internal/dev/(dist|reference|weakened)/`)
	maps.DeleteFunc(files, func(name, _ string) bool { return tools.MatchString(name) })
	return files
}

// Each program's test generates its table of metrics. This one finds a metric that those tests do not bring
// about, and one that alert rules, the dashboard or a page name although no program has it.
func TestMetricsAreInTheReference(t *testing.T) {
	texts, listed := readFiles(t, ".md", ".yml"), map[string]bool{}
	for _, m := range regexp.MustCompile("(?m)^\\| `(holdfast_\\w+)`").FindAllStringSubmatch(texts["docs/reference/metrics.md"], -1) {
		listed[m[1]] = true
	}
	delete(texts, "docs/reference/json.md") // holdfast_version is a field
	texts["docs/ops/grafana.json"] = readFiles(t, ".json")["docs/ops/grafana.json"]
	literal, hasMetrics := regexp.MustCompile(`"holdfast_\w*[a-z]"`), regexp.MustCompile(`prometheus|textfile|gauge`)
	for name, source := range programSources(t) {
		if found := literal.FindAllString(source, -1); len(found) > 0 && hasMetrics.MatchString(source) {
			texts[name] = strings.Join(found, " ")
		}
	}
	metric, ofHistogram := regexp.MustCompile(`\bholdfast_\w*[a-z]\b`), regexp.MustCompile(`_(bucket|sum|count)$`)
	for name, text := range texts {
		for _, found := range metric.FindAllString(text, -1) {
			if !listed[found] && !listed[ofHistogram.ReplaceAllString(found, "")] {
				t.Errorf("%s names %s, which is not in docs/reference/metrics.md", name, found)
			}
		}
	}
}

// A new configuration file gets a table too.
func TestTOMLKeysAreInTheReference(t *testing.T) {
	page, tag := readFiles(t, ".md")["docs/reference/configuration.md"], regexp.MustCompile(`toml:"(\w[\w-]*)`)
	for name, source := range programSources(t) {
		for _, m := range tag.FindAllStringSubmatch(source, -1) {
			if !regexp.MustCompile("(?m)^\\| `(\\[*|\\w+\\.)" + m[1] + "\\]*` ").MatchString(page) {
				t.Errorf("%s: the key %s is not in docs/reference/configuration.md", path.Dir(name), m[1])
			}
		}
	}
}
