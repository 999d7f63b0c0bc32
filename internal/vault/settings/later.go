package settings

import "slices"

// This file holds how a job's keys travel that release 1.4.0 does not know. It refuses a job with an unknown key, but
// ignores an unknown field.

// isLater reports whether a key is newer than 1.4.0. A job must work without such a key.
func isLater(k Key) bool { return k.Name == "small-chunks" }

func (all Keys) split() (earlier, later Keys) {
	for _, k := range all {
		if isLater(k) {
			later = append(later, k)
		} else {
			earlier = append(earlier, k)
		}
	}
	return earlier, later
}

// apart returns the settings as they are encoded.
func (s Settings) apart() Settings {
	s.Jobs = slices.Clone(s.Jobs)
	for i, j := range s.Jobs {
		if earlier, later := j.Keys.split(); len(later) > 0 {
			s.Jobs[i].Keys, s.Jobs[i].Later = earlier, later
		}
	}
	return s
}

// joined returns the job with the later keys at the end of its Keys.
//
// SPEC: A reader ignores those that it does not know.
func (j Job) joined() Job {
	earlier, later := j.Keys.split()
	_, known := j.Later.split()
	if len(later)+len(known) > 0 {
		j.Keys = slices.Concat(earlier, later, known)
	}
	j.Later = nil
	return j
}
