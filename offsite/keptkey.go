package offsite

import (
	"slices"

	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// KeptKey returns the key that any vault of a home keeps for a bucket or a friend, and the zero value if none does.
func KeptKey(h local.Home, at remote.Address) remote.Credentials {
	names, _ := h.Names() // an empty machine has none
	for _, name := range names {
		p, err := h.Load(name)
		if err != nil {
			continue
		}
		book := destination.Open(h, p)
		records, _ := book.List() // a damaged record has no key to offer
		if i := slices.IndexFunc(records, func(r destination.Record) bool { return r.Address.SamePlace(at) }); i >= 0 {
			key, _ := book.Credentials(records[i]) // a key that is lost is none
			return key
		}
	}
	return remote.Credentials{}
}
