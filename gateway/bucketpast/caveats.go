package bucketpast

import (
	"cmp"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
)

// Caveats say how the lifecycle rules bear on a rewind of a part, or one that keeps later work.
type Caveats struct {
	RulesUndone bool // what the undone rules have deleted has another author
	MayExpire   bool // objects return under rules that count from their old dates

	LaterRules string // those that were set after the chosen time, and stay in force
}

// surroundings follows the settings under which the objects of a rewind return. Repairs of settings come first.
type surroundings struct {
	Caveats
	remade   bool
	created  time.Time
	hasRules bool
}

// surroundingsIn takes nil for a bucket that does not exist.
func surroundingsIn(b *bucket.Bucket) (surroundings, error) {
	if b == nil {
		return surroundings{}, nil
	}
	rules, err := b.Document(bucket.Lifecycle)
	return surroundings{created: b.Created, hasRules: rules != nil}, err
}

// add takes the rewind's time for a Repair that has none.
func (s *surroundings) add(r changes.Repair, to time.Time) {
	switch {
	case len(r.Rows) == 0:
	case r.Settings != nil:
		s.created = r.Settings.Created
	case r.Setting && r.Key == string(bucket.Lifecycle):
		s.RulesUndone = r.Rows[0].Now.Key != nil
		s.hasRules = r.Rows[0].Then.Key != nil
	case !r.Setting:
		s.remade = s.remade || cmp.Or(r.Time, to).Before(s.created)
		s.MayExpire = s.hasRules
	}
}
