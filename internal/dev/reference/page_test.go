package reference

import "testing"

func TestOnlyThePartIsReplaced(t *testing.T) {
	const one, two, end = "<!-- generated: one -->", "<!-- generated: two -->", "<!-- end -->"
	got, err := withPart("Prose.\n"+one+"\nold\n"+end+"\nMore.\n"+two+"\nkept\n"+end, "one", "new\n")
	if want := "Prose.\n" + one + "\n\nnew\n\n" + end + "\nMore.\n" + two + "\nkept\n" + end; err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
	for _, page := range []string{two + end, one + "Prose.", one + "Prose." + two + end} {
		if got, err := withPart(page, "one", "new\n"); err == nil {
			t.Errorf("%q became %q", page, got)
		}
	}
}
