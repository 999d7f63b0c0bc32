package bucketaccess

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/prose"
)

// Closed is what a rewind leaves less open than it was at the chosen time.
type Closed struct {
	Policy, Block, ACL bool  // of the bucket; its owner belongs to the ACL
	Objects            int64 // versions and unfinished uploads with a narrower ACL
	Deleted            int64 // those of them that had been deleted

	PublicACLs bool   // they counted then, and are ignored now
	Published  string // what the policy no longer lets everyone do, in words
	Grants     string // what the bucket's ACL no longer allows, in words

	Rules string // the lifecycle rules that are not in force, although they were at one of the two times
}

// LimitsAccess reports whether there is anything to reopen.
func (c Closed) LimitsAccess() bool { return c != Closed{Rules: c.Rules} }

// ClosedIn returns what Limited leaves closed in a bucket of the past.
func ClosedIn(ctx context.Context, past, present table.Reader, b *bucket.Bucket) (Closed, error) {
	g, err := guardOf(b, tablestore.Paged(ctx, present))
	if err != nil {
		return Closed{}, err
	}
	for _, err := range g.Limited(tablestore.Differences(ctx, past, present, bucket.Prefix(b.Name))) {
		if err != nil {
			return Closed{}, err
		}
	}
	return g.Closed, nil
}

// Parts names the settings that stay closed.
func (c Closed) Parts() string {
	return strings.Join(withoutEmpty(
		prose.Mark(c.Policy, "the policy"),
		prose.Mark(c.Block, "the public access block"),
		prose.Mark(c.ACL, "the bucket's ACL or owner"),
		prose.Mark(c.Objects > 0, "the ACL of "+prose.Plural(int(c.Objects), "object")),
	), ", ")
}

// Openings says in one clause each what a reopening would do.
func (c Closed) Openings() []string {
	narrowed := int(c.Objects - c.Deleted)
	return withoutEmpty(
		prose.Mark(c.Published != "", "the policy lets anyone "+c.Published),
		prose.Mark(c.Policy && c.Published == "", "the earlier policy comes back, which publishes nothing more for now"),
		prose.Mark(c.PublicACLs, "public ACLs count again, so every object that has one is published, also a later one"),
		prose.Mark(c.Block && !c.PublicACLs, "the public access block loses the flags that were set since"),
		prose.Mark(c.Grants != "", "the bucket's ACL lets "+c.Grants),
		prose.Mark(c.ACL && c.Grants == "", "the bucket gets its earlier owner and ACL back"),
		prose.Mark(narrowed > 0, "the earlier ACL comes back for "+prose.Plural(narrowed, "object")+" that someone had closed, or replaced by a closed one"),
		prose.Mark(c.Deleted > 0, "the earlier ACL comes back for "+prose.Plural(int(c.Deleted), "object")+" that someone had deleted"),
	)
}

func withoutEmpty(texts ...string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// grantsBeyond says what one ACL of a bucket allows, and another does not.
func grantsBeyond(wide, narrow bucket.ACL) string {
	var all []string
	for _, g := range wide.Grants {
		more := g.Permission &^ given(narrow, g)
		if more == 0 {
			continue
		}
		who := map[bucket.Group]string{bucket.Everyone: "anyone", bucket.Authenticated: "every key", bucket.OneUser: fmt.Sprintf("the key %q", g.User)}
		deeds := withoutEmpty(
			prose.Mark(more&bucket.MayRead != 0, "list it"),
			prose.Mark(more&bucket.MayWrite != 0, "write to it"),
			prose.Mark(more&bucket.MayReadACL != 0, "read its ACL"),
			prose.Mark(more&bucket.MayWriteACL != 0, "change its ACL"),
		)
		all = append(all, who[g.Group]+" "+strings.Join(deeds, " and "))
	}
	return strings.Join(all, ", and ")
}
