package health

import (
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/recovery/keptkit"
)

// ofKitAddresses tells of a paper kit that may not find the vault. The kit of a store names its disks.
func (f Facts) ofKitAddresses() []concern.Concern {
	if f.Store.Alone || f.Status.Places != nil {
		return nil
	}
	all := OfEntrances(f.Entrances)
	if len(all) > 0 && f.Charter.Follows() { // its owner may not have had the kit at hand for years
		all[0] = all[0].With(remedy.Stepf("write these on it: %s; then run: %v", strings.Join(f.Entrances.Better, " "), remedy.Command{"vault", "paper", "--noted"}))
	}
	return all
}

// OfEntrances returns the note on a kit whose addresses are outdated; nil if they are not.
func OfEntrances(e keptkit.Entrances) []concern.Concern {
	if len(e.Better) == 0 {
		return nil
	}
	subject, brief := "no address in the paper kit leads to the vault any more", "no address in the paper kit works any more"
	if n := e.Working; n > 0 {
		subject = "the addresses in the paper kit lead to only " + prose.Plural(n, "node")
		brief = "the paper kit leads to only " + prose.Plural(n, "node")
	}
	c := note(KitOutdated, subject, remedy.Stepf("print a new one: %v", remedy.Command{"vault", "paper", "--phrase-file", "KIT", "--page", "FILE"}))
	c.Brief = brief
	return []concern.Concern{c}
}
