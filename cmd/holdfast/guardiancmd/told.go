package guardiancmd

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/vault/deletion/requests"
)

// toldBy returns the operators that would write to a guardian; never nil.
func toldBy(t requests.Told, key ident.PublicKey) []string {
	if i := slices.IndexFunc(t.Guardians, func(g requests.ToldGuardian) bool { return g.Key == key }); i >= 0 {
		return prose.ListOf(t.Guardians[i].Operators)
	}
	return []string{}
}
