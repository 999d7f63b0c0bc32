package root

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
)

func TestCountsAreDecimal(t *testing.T) {
	for typed, want := range map[string]string{"012": "12", "08": "8", "0": "0", "000": "0", "-01": "-1", "100": "100"} {
		a, _, _ := clitest.New()
		c, _, err := newRoot(a).Find([]string{"forget"})
		if err != nil {
			t.Fatal(err)
		}
		f := c.Flags().Lookup("keep-monthly").Value
		if err := f.Set(typed); err != nil || f.String() != want {
			t.Errorf("--keep-monthly %s is %s: %v", typed, f, err)
		}
	}
}

func TestBadCountsAreExplained(t *testing.T) {
	for typed, want := range map[string]string{"seven": "whole number", "1.5": "whole number", "99999999999999999999": "too large"} {
		a, _, _ := clitest.New()
		c, _, err := newRoot(a).Find([]string{"forget"})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Flags().Lookup("keep-last").Value.Set(typed); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--keep-last %s: %v", typed, err)
		}
	}
}
