package book

import (
	"holdfast/ledger"
	"holdfast/store"
)

// TrashEvicted calls discard, and marks the shard as one in the trash if that succeeds. A shard stays on the
// shelf for as long as a receipt may have promised it.
func (b *Book) TrashEvicted(key store.Key, discard func() error) error {
	b.letting.Lock()
	defer b.letting.Unlock()
	r, known, err := b.leaving(key)
	if err != nil || !known || r.Until >= ledger.Millis(b.now()) {
		return err
	}
	if err := discard(); err != nil {
		return err
	}
	return b.SetTrashed(key, r.Size, true)
}
