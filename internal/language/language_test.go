package language

import (
	"strings"
	"testing"
	"testing/fstest"
)

const english = "name='English'\ndirection='ltr'\n[text]\nfiles='{n} files'\n'files/one'='{n} file'\nrun='Run `x {job}`.'\n"

func withChinese(text string) fstest.MapFS {
	return fstest.MapFS{
		"languages/en.toml":      {Data: []byte(english)},
		"languages/zh-Hans.toml": {Data: []byte("name='中文'\nnotice='模型'\ndirection='ltr'\n[text]\n" + text)},
	}
}

func TestMatch(t *testing.T) {
	for wanted, want := range map[string]string{
		"EN": "en", "zh": "zh-Hans", "zh-CN,zh;q=0.9,en;q=0.8": "zh-Hans", "de,en;q=0.2,zh;q=0.5": "zh-Hans", "en-GB,zh": "en",
		"de": "", "": "", "../pages/kit": "", "*": "", strings.Repeat("a-", 1<<16): "",
	} {
		if got, _ := Match([]string{"en", "zh-Hans"}, wanted); got != want {
			t.Errorf("%.40q finds %q, not %q", wanted, got, want)
		}
	}
}

func TestPluralForms(t *testing.T) {
	f, err := Load(withChinese(""), English)
	for n, want := range []string{"0 files", "1 file", "2 files"} {
		if text, _ := f.Lookup("files", Values{"n": n}); err != nil || Plain(text, Values{"n": n}) != want {
			t.Errorf("%d: %q, %v", n, text, err)
		}
	}
}

func TestValuesStayText(t *testing.T) {
	got := HTML("{a} `x {a}`", Values{"a": "<b>`{a}`"})
	if want := "<bdi>&lt;b&gt;`{a}`</bdi> <code dir=\"ltr\">x <bdi>&lt;b&gt;`{a}`</bdi></code>"; string(got) != want {
		t.Errorf("got %s", got)
	}
}

func TestCheck(t *testing.T) {
	for text, whole := range map[string]bool{
		"files='{n}'\nrun='`x {job}`'": true, "files='{n}'": false, "files='{m}'\nrun='`x {job}`'": false,
		"files='{n}'\nrun='`y {job}`'": false, "files='{n}'\nrun='`x {job}`'\nmore=''": false,
	} {
		if err := Check(withChinese(text)); (err == nil) != whole {
			t.Errorf("%q: %v", text, err)
		}
	}
}
