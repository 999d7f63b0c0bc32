package health

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/vault/local"
)

// The concerns about an off-site copy. Their key is the copy's ID.
const (
	OffsiteForked   concern.Kind = "offsite_forked"
	OffsiteHarmed   concern.Kind = "offsite_harmed"
	OffsiteRefused  concern.Kind = "offsite_refused"
	OffsiteLockEnds concern.Kind = "offsite_lock_ends"
	OffsiteFailing  concern.Kind = "offsite_failing"
	OffsiteStale    concern.Kind = "offsite_stale"
	OffsiteEarlier  concern.Kind = "offsite_earlier_vault"
)

func hintCopyNow() remedy.Command { return remedy.Command{"offsite", "run"} }

func copyNow() remedy.Command { return remedy.Command{"offsite", "run"} }

// SeeProvider is the remedy for a bucket that is gone, or refuses its key.
const SeeProvider remedy.Kind = "see_provider"

// OffsiteKinds lists them.
func OffsiteKinds() []concern.Kind {
	return []concern.Kind{OffsiteForked, OffsiteHarmed, OffsiteRefused, OffsiteLockEnds, OffsiteFailing, OffsiteStale, OffsiteEarlier, OffsiteNearlyFull, OffsitePastHalf, OffsiteMoved}
}

// OfOffsite returns the concerns about the copies of a profile's vault. It uses no network.
func OfOffsite(h local.Home, name string, now time.Time) (all []concern.Concern, _ error) {
	records, err := destinationsOf(h, name)
	for _, r := range records {
		for _, t := range r.Troubles(now) {
			all = append(all, ofTrouble(r, t, now))
		}
		all = append(all, OfSpace(r)...)
	}
	asked, found, unread := destination.AskedOf(h, name)
	if found {
		all = append(all, ofAsked(asked))
	}
	if found && asked.Earlier {
		subject := "the off-site copy holds an earlier vault, whose objects the gateway does not serve"
		all = append(all, critical(OffsiteEarlier, AskedKey, subject, remedy.Remedy{Text: asked.HintEarlier()}))
	}
	return all, errors.Join(err, unread)
}

// AskedKey is the key of the concern about a copy that could not be added yet.
const AskedKey = "asked"

func ofAsked(a destination.Asked) concern.Concern {
	subject := "the gateway was asked for an off-site copy at " + destination.Settings{Address: a.Address}.Place() + ", and there is none yet" + prose.Mark(a.Failure != "", ": "+a.Failure)
	return warning(OffsiteFailing, AskedKey, subject, remedy.Stepf("fix that, then: %v; to do without it: %v", hintCopyNow(), remedy.Command{"offsite", "remove", a.Address.String()}))
}

// HintCopyAnew is the step for a folder that has lost its copy.
func HintCopyAnew(r destination.Record) remedy.Remedy {
	return remedy.Stepf("find the cause; then: %v && %v",
		remedy.Command{"offsite", "remove", fmt.Sprintf("%.8s", r.ID)}, remedy.Command{"offsite", "add", r.Address.String(), "--no-locks"})
}

func ofTrouble(r destination.Record, t destination.Trouble, now time.Time) concern.Concern {
	subject := "the off-site copy at " + r.Place()
	if t == destination.Forked {
		return critical(OffsiteForked, r.ID, subject+" "+ForkText(r.Fork, now), NextForFork(r)...)
	}
	if c, differs := ofFriend(r, t, now); differs {
		return c
	}
	switch t {
	case destination.Harmed:
		return critical(OffsiteHarmed, r.ID, subject+" was found with "+HarmText(r.Harm), NextForHarm(r)...)
	case destination.Unread:
		return absence(warning(OffsiteStale, r.ID, subject+" may have unseen damage, since runs end before they have read it", nextForUnread(r)...))
	case destination.KeyRefused:
		return critical(OffsiteRefused, r.ID, subject+" refuses its key, so it gets no new data and no new locks: "+r.Failure.Text, remedy.Remedy{
			Kind: SeeProvider, Text: "make a new key at the provider, then", Command: remedy.Command{"offsite", "add", r.Address.String(), "--key-file", "FILE"},
		})
	case destination.LockRunsOut:
		ends := "end on " + Date(r.LockedUntil, now) + ", and root on this machine can destroy it from then on"
		if !r.LockedUntil.After(now) {
			ends = "have ended, so root on this machine can destroy it"
		}
		return absence(critical(OffsiteLockEnds, r.ID, "the locks of "+subject+" "+ends, hintCopyNow().Step()))
	case destination.Failing:
		if r.Failure.Cause == destination.Gone && r.Address.IsFolder() {
			return warning(OffsiteFailing, r.ID, subject+" cannot be updated: "+r.Failure.Text, HintCopyAnew(r))
		}
		if r.Full && r.Failure.Cause == destination.OtherCause {
			return warning(OffsiteFailing, r.ID, subject+" cannot be updated: "+r.Failure.Text, nextForNoRoom(r)...)
		}
		return warning(OffsiteFailing, r.ID, subject+" cannot be updated: "+r.Failure.Text, remedy.Stepf("fix that, then: %v", hintCopyNow()))
	}
	stale := absence(warning(OffsiteStale, r.ID, subject+staleText(r, now), hintCopyNow().Step()))
	if r.Address.IsFolder() {
		return stale.With(remedy.Remedy{Kind: situation.PlugIn, Text: "plug in its disk, then", Command: copyNow()})
	}
	return stale
}

// absence marks a concern that the next run ends, as on a machine that has been off.
func absence(c concern.Concern) concern.Concern {
	c.Wait = concern.Patience
	return c
}

// HarmText lists what a run has found.
func HarmText(h destination.Harm) string {
	var parts []string
	for _, part := range []struct {
		n    int
		noun string
	}{{h.Missing, "missing object"}, {h.Damaged, "damaged object"}, {h.Unlocked, "shortened lock"}, {h.Foreign, "foreign change"}} {
		if part.n > 0 {
			parts = append(parts, prose.Plural(part.n, part.noun))
		}
	}
	return strings.Join(parts, " and ")
}
