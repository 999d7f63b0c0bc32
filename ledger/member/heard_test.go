package member

import "testing"

// A receipt that counts uses up none of the room for what members tell: a member without room
// would never learn of a placement again.
func TestCountedReceiptsFreeTheirRoom(t *testing.T) {
	t.Parallel()
	s := newSolo(t)
	s.run(s.lane, s.lane.Snapshot("one", 1))
	s.place()
	err := s.store.vaults[s.vault.ID()].read(func(x index) error {
		if k, _ := x.bucket(heardBucket).Cursor().First(); k != nil {
			t.Errorf("%x is still remembered", k)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
