package health

import (
	"holdfast/internal/concern"
	"holdfast/internal/vault/resume"
)

// HintResume is the next step of NotResumed.
const HintResume = "holdfast setup"

// ofLostMachines names what the machines did that this one may have replaced, and that no one does now.
func (f Facts) ofLostMachines() (all []concern.Concern) {
	for _, p := range f.NotResumed {
		c := note(NotResumed, "not resumed from "+p.Machine+": "+resume.Titles(p.Items), HintResume)
		c.Key = p.Machine + "/" + resume.Titles(p.Items)
		all = append(all, c)
	}
	return all
}
