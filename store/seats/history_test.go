package seats

import "testing"

func TestALaterLayoutOfAnotherHistoryIsNotTaken(t *testing.T) {
	ours := Layout{Store: "3fa2b1c9", Generation: 5, Losses: []string{"x"}, Replaced: []string{"/b"}}
	for name, c := range map[string]struct {
		losses, replaced []string
		diverges         bool
	}{
		"the same":                             {[]string{"x"}, []string{"/b"}, false},
		"a later replacement":                  {[]string{"x", "y"}, []string{"/b", "/a"}, false},
		"rewritten by a program without marks": {nil, []string{"/b"}, false},
		"another disk at the same path":        {[]string{"y"}, []string{"/b"}, true},
		"another disk, without marks":          {nil, []string{"/a"}, true},
	} {
		other := Layout{Store: ours.Store, Generation: 9, Losses: c.losses, Replaced: c.replaced}
		if ours.DivergesFrom(other) != c.diverges || other.DivergesFrom(ours) != c.diverges {
			t.Errorf("%s: diverges is not %v", name, c.diverges)
		}
		if taken := ours.Newest(other).Generation == other.Generation; taken == c.diverges {
			t.Errorf("%s: taken is %v", name, taken)
		}
	}
}

func TestAReplacedDiskDoesNotComeBackByItsGeneration(t *testing.T) {
	ours := Layout{Store: "3fa2b1c9", Generation: 5, Losses: []string{"x"}, Replaced: []string{"/b"}}
	replaced := Layout{Store: ours.Store, Generation: 9}
	if a, b := ours.Newest(replaced), replaced.Newest(ours); a.Generation != ours.Generation || b.Generation != ours.Generation {
		t.Errorf("the newest layouts are %+v and %+v", a, b)
	}
}
