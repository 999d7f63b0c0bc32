package settings

import "slices"

// laterKey is the key that may be stored apart from a job's others.
const laterKey = "small-chunks"

// joined returns the job with that key at the end of its Keys, so that equal jobs compare as equal wherever it was stored.
//
// SPEC: A reader takes `small-chunks` from `later_keys`, and ignores any other key there.
func (j Job) joined() Job {
	last := slices.DeleteFunc(slices.Concat(j.Keys, j.Later), func(k Key) bool { return k.Name != laterKey })
	if len(last) > 0 {
		j.Keys = slices.Concat(j.Keys.Without(laterKey), last)
	}
	j.Later = nil
	return j
}
