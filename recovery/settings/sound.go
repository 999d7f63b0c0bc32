package settings

import (
	"context"
	"slices"
	"strings"
	"time"

	"holdfast/vault/catalog"
)

// ReadToResume is Read for a take-over. An attacker may have changed the rules of a machine that has an open loss.
//
// SPEC: After an open loss, a job's exclusions and keep rules are those of the last snapshot before it.
func ReadToResume(ctx context.Context, cat *catalog.Catalog, asOf time.Time) ([]Machine, error) {
	found, err := Read(ctx, cat, asOf)
	if err != nil || !asOf.IsZero() { // the owner has chosen the time
		return found, err
	}
	losses, err := cat.Losses(ctx)
	if err != nil {
		return nil, err
	}
	for i, m := range found {
		oldest := slices.IndexFunc(losses, func(l catalog.Loss) bool { return l.Last.Open && DeviceOf(l.Last) == m.Device })
		if oldest < 0 {
			continue
		}
		earlier, err := Read(ctx, cat, losses[oldest].Last.When())
		if err != nil {
			return nil, err
		}
		if at := slices.IndexFunc(earlier, func(sound Machine) bool { return sound.Device == m.Device && !sound.Drafted }); at >= 0 {
			found[i].takeRules(earlier[at])
		}
	}
	return found, nil
}

// takeRules gives the jobs the rules that they had earlier. The patterns of a file are those of the job's snapshot.
func (m *Machine) takeRules(sound Machine) {
	for i, j := range m.Jobs {
		at := slices.IndexFunc(sound.Jobs, func(old Job) bool { return old.Name == j.Name })
		if at < 0 {
			continue
		}
		rules := sound.Jobs[at].Keys.Rules()
		if last, ran := sound.SourceOf(j.Name); ran && sound.Jobs[at].Keys.Values("exclude-file") != nil {
			rules = rules.With("exclude", last.Exclude...)
		}
		m.Jobs[i].Keys = append(slices.DeleteFunc(j.Keys.Without("exclude-file"), isRule), rules...)
	}
}

// Rules returns the keys that only choose what is stored, how, and for how long.
func (all Keys) Rules() Keys {
	return slices.DeleteFunc(slices.Clone(all), func(k Key) bool { return !isRule(k) })
}

func isRule(k Key) bool {
	choosers := []string{"exclude", "iexclude", "exclude-caches", "exclude-if-present", "ignore-file", "one-file-system", "small-chunks"}
	isKnown := slices.Contains(choosers, k.Name) || strings.HasPrefix(k.Name, "keep.")
	return isKnown && !k.Withheld
}
