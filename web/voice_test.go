//go:build slow

package web

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"holdfast/internal/language"
)

func TestLanguagesAreComplete(t *testing.T) {
	if err := language.Check(files); err != nil {
		t.Error(err)
	}
}

// Every key that the code names exists, and so does one for each of the library's constants that a page words.
func TestEveryKeyExists(t *testing.T) {
	english, err := language.Load(files, language.English)
	if err != nil {
		t.Fatal(err)
	}
	var keys []string
	named := regexp.MustCompile(`(?:\bsay\(|\{\{say |\{\{plain |= plain )"([a-z_]*[a-z])"`)
	for _, pattern := range []string{"*.go", "pages/*.html", "pages/frame/*.html"} {
		names, _ := filepath.Glob(pattern)
		for _, name := range names {
			text, _ := os.ReadFile(name)
			for _, m := range named.FindAllStringSubmatch(string(text), -1) {
				keys = append(keys, m[1])
			}
		}
	}
	for _, c := range [][3]string{
		{"verdict_", "vault/status", "Verdict"}, {"next_", "vault/status", "StepKind"}, {"state_", "ledger", "CaseState"}, {"request_", "ledger", "RequestKind"},
		{"rights_", "ledger", "Rights"}, {"job_", "vault/jobs", "Result"}, {"unseen_", "health", "Part"},
		{"buckets_", "vault/buckets/bucketview", "Alarm"}, {"rule_", "vault/visit", "Rule"}, {"invited_", "app/invite", "State"}, {"reach_", "p2p/network/census", "Reach"}, {"step_", "web", "setupStep"},
		{"next_", "health/situation", "Kind"}, {"cover_", "vault/status", "Cover"}, {"backups_state_", "node/backupwatch", "State"},
		{"due_", "vault/follow", "Kind"}, {"obstacle_", "ledger", "ObstacleKind"}, {"follow_", "vault/follow", "Action"},
		{"disk_", "health/situation", "Fault"}, {"mark_", "health", "Safety"}, {"loss_", "health", "Fate"}, {"friend_limit_", "app/messages", "LineLimit"},
	} {
		for _, value := range constantsOf(t, c[1], c[2]) {
			keys = append(keys, c[0]+value)
		}
	}
	for _, a := range actions() {
		keys = append(keys, textOf(a.Name, "").Key, textOf(a.Name, "_about").Key, textOf(a.Name, "_go").Key)
	}
	for _, key := range keys {
		if english.Text[key] == "" {
			t.Errorf("en.toml lacks %s", key)
		}
	}
}

func TestTheTextsNeedNoJargon(t *testing.T) {
	for tag, jargon := range map[string]string{
		language.English: `(?i)\b((shard|segment|chunk|member|bootstrap|ledger|charter|roster|zone)s?|k|heads)\b`,
		"zh-Hans":        `分片|分段|成员|引导|账本|章程|名册|故障域`,
	} {
		f, err := language.Load(files, tag)
		if err != nil {
			t.Fatal(err)
		}
		for key, text := range f.Text {
			if word := regexp.MustCompile(jargon).FindString(text); word != "" {
				t.Errorf("%s: %s says %q", tag, key, word)
			}
		}
	}
}

// constantsOf returns the values of a package's string constants of one type.
func constantsOf(t *testing.T, dir, kind string) (values []string) {
	names, _ := filepath.Glob("../" + dir + "/*.go")
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(f) {
			if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
				of, _ := spec.Type.(*ast.Ident)
				if imported, ok := spec.Type.(*ast.SelectorExpr); ok {
					of = imported.Sel
				}
				if lit, ok := spec.Values[0].(*ast.BasicLit); ok && of != nil && of.Name == kind {
					value, _ := strconv.Unquote(lit.Value)
					values = append(values, value)
				}
			}
		}
	}
	if len(values) == 0 {
		t.Errorf("%s has no constants of %s", dir, kind)
	}
	return values
}

func TestChoiceOfLanguage(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).serve()
	m.until("", safeWords, "Accept-Language", "de")
	if body := m.until("", "您的备份是安全的", "Accept-Language", "zh-CN,en;q=0.5"); !strings.Contains(body, "语言模型翻译") || !strings.Contains(body, "2026年11月27日") {
		t.Errorf("no notice, or no Chinese date:\n%s", body)
	}
	answer, body := m.ask("POST", m.url+"language", url.Values{"language": {"en"}}, "Accept-Language", "zh", "Referer", m.url+"vault/shop/people")
	if !strings.HasSuffix(answer.Request.URL.Path, "/people") || !strings.Contains(body, "Guardians") {
		t.Errorf("the switch leads to %s", answer.Request.URL)
	}
	if _, err := New(Config{Language: "xx"}); !errors.Is(err, language.ErrUnknown) {
		t.Error(err)
	}
}
