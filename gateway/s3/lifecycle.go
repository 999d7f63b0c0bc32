package s3

import (
	"cmp"
	"crypto/rand"
	"math"
	"net/http"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// Limits of lifecycle rules, which are those of S3.
const (
	maxRules         = 1000
	maxRuleID        = 255
	maxNewerVersions = 100
)

const lifecycleRoot = "LifecycleConfiguration"

func (c *call) putLifecycle() error {
	var config bucket.Rules
	if err := c.readSettings(lifecycleRoot, maxRulesXML, &config); err != nil {
		return err
	}
	if err := checkRules(config.Rules); err != nil {
		return err
	}
	text, err := encodeXML(lifecycleRoot, config)
	if err != nil {
		return err
	}
	size := cmp.Or(c.header(minimumSizeHeader), defaultMinimumSize)
	if text, err = withMinimumSize(text, size); err != nil {
		return err
	}
	c.request = *c.request.WithContext(table.MakingRoom(c.ctx()))
	if err := c.setDocument(bucket.Lifecycle, text); err != nil {
		return err
	}
	c.set(minimumSizeHeader, size)
	return nil
}

func (c *call) getLifecycle() error {
	text, err := c.document(bucket.Lifecycle, "NoSuchLifecycleConfiguration")
	if err != nil {
		return err
	}
	rules, size := cutMinimumSize(text)
	c.set(minimumSizeHeader, size)
	return c.send(http.StatusOK, rules)
}

// checkRules also gives an ID to each rule that has none.
func checkRules(rules []bucket.Rule) error {
	if len(rules) == 0 || len(rules) > maxRules {
		return malformed("A lifecycle has 1 to %d rules.", maxRules)
	}
	ids := map[string]bool{}
	for i := range rules {
		r := &rules[i]
		if r.ID == "" {
			r.ID = rand.Text()
		}
		if len(r.ID) > maxRuleID || ids[r.ID] {
			return invalidArgument("Each rule needs an ID of its own, of at most %d bytes.", maxRuleID)
		}
		ids[r.ID] = true
		if r.Status != ruleEnabled && r.Status != ruleDisabled {
			return malformed("Status must be Enabled or Disabled.")
		}
		if err := checkFilter(r); err != nil {
			return err
		}
		if err := checkActions(r); err != nil {
			return err
		}
	}
	return nil
}

func countTrue(all ...bool) (n int) {
	for _, b := range all {
		if b {
			n++
		}
	}
	return n
}

// checkFilter refuses every rule of which Rule.Terms would leave out a term, since that would select too much.
func checkFilter(r *bucket.Rule) error {
	if f := r.Filter; f != nil {
		if r.Prefix != nil || len(f.Tags)+countTrue(f.Prefix != nil, f.ObjectSizeGreaterThan != nil, f.ObjectSizeLessThan != nil, f.And != nil) > 1 {
			return malformed("A rule has one Prefix or one Filter, and a filter has one term. Put several terms in And.")
		}
	}
	t := r.Terms()
	above, below := t.ObjectSizeGreaterThan, t.ObjectSizeLessThan
	if above != nil && *above < 0 || below != nil && (*below < 1 || above != nil && *above >= *below) {
		return invalidArgument("The sizes of a filter must not be negative, and must leave a range.")
	}
	markers := r.Expiration != nil && r.Expiration.ExpiredObjectDeleteMarker != nil && *r.Expiration.ExpiredObjectDeleteMarker
	if (len(t.Tags) > 0 || above != nil || below != nil) && (markers || r.AbortIncompleteMultipartUpload != nil) {
		return invalidRequest("A rule for delete markers or unfinished uploads may filter only by prefix.")
	}
	return nil
}

func checkActions(r *bucket.Rule) error {
	x, old, abort := r.Expiration, r.NoncurrentVersionExpiration, r.AbortIncompleteMultipartUpload
	invalid := func(days int) bool { return days < 1 || days > math.MaxInt32 }
	switch {
	case x == nil && old == nil && abort == nil:
		return invalidRequest("A rule needs at least one action.")
	case x != nil && x.Days != nil && invalid(*x.Days), old != nil && invalid(old.NoncurrentDays), abort != nil && invalid(abort.DaysAfterInitiation):
		return invalidArgument("A number of days must be positive.")
	case old != nil && (old.NewerNoncurrentVersions < 0 || old.NewerNoncurrentVersions > maxNewerVersions):
		return invalidArgument("NewerNoncurrentVersions must be from 1 to %d.", maxNewerVersions)
	case x == nil:
		return nil
	case x.Date != nil:
		if *x.Date = x.Date.UTC(); !x.Date.Equal(x.Date.Truncate(24*time.Hour)) || x.Date.Year() < 1970 || x.Date.Year() > 9999 {
			return invalidArgument("A date must be midnight UTC, in a year from 1970 to 9999.")
		}
	}
	markers := x.ExpiredObjectDeleteMarker
	if n := countTrue(x.Days != nil, x.Date != nil, markers != nil && *markers); n > 1 || n == 0 && markers == nil {
		return malformed("An expiration has one of Days, Date and ExpiredObjectDeleteMarker.")
	}
	return nil
}
