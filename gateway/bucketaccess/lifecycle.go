package bucketaccess

import (
	"fmt"
	"slices"
	"strconv"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
	"holdfast/internal/prose"
)

// This file keeps a rewind from bringing back the rule that has deleted its objects.
//
// SPEC: After a rewind, only lifecycle rules that are the same at both times are in force.

// limitLifecycle returns the row that the lifecycle gets in place of that of the past.
func (g *Guard) limitLifecycle(past table.Row) (table.Row, error) {
	text, err := bucket.DocumentIn(past)
	if err != nil {
		return past, nil //nolint:nilerr // garbage deletes nothing, and stops no rewind
	}
	earlier := s3.RulesOnlyIn(text, g.now.lifecycle)
	later := s3.RulesOnlyIn(g.now.lifecycle, text)
	g.Closed.Rules = namesOf(slices.Concat(earlier, later))
	g.after.lifecycle, err = s3.DisableRules(text, earlier)
	return bucket.DocumentRow(g.name, bucket.Lifecycle, g.after.lifecycle), err
}

// LaterRules names the rules that were set after the chosen time, and that a rewind of a part leaves in force.
func (g *Guard) LaterRules() string {
	if !g.after.exists {
		return ""
	}
	return namesOf(s3.RulesOnlyIn(g.after.lifecycle, g.then.lifecycle))
}

func namesOf(ids []string) string {
	var names []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		names = append(names, strconv.Quote(id))
	}
	if len(names) == 0 {
		return ""
	}
	return prose.Some(names)
}

// RulesText says which lifecycle rules of a bucket are no longer in force. It is empty if there are none.
func (c Closed) RulesText(name string) string {
	if c.Rules == "" {
		return ""
	}
	return fmt.Sprintf("these lifecycle rules of bucket %s differ between the two times, so they are not in force afterwards: %s; "+
		"those of the earlier time stay in its lifecycle as Disabled, and an S3 client can enable them", name, c.Rules)
}
