package main

import "testing"

func TestCountsAreDecimal(t *testing.T) {
	for typed, want := range map[string]string{"012": "12", "08": "8", "0": "0", "000": "0", "-01": "-1", "100": "100"} {
		a, _, _ := testApp()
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
