package prose

import "testing"

func TestWrapCountsColumns(t *testing.T) {
	for text, want := range map[string]string{
		"":                   "",
		"one  two\nthree go": "one two\nthree go",
		"备份 已经 完成":           "备份 已经\n完成",
	} {
		if got := Wrap(text, 9); got != want {
			t.Errorf("%q is wrapped as %q; want %q", text, got, want)
		}
	}
}
