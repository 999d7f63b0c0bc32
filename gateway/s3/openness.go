package s3

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"holdfast/bucket/accesskeys"
)

// This file compares the policies and public access blocks of two times. A nil text stands for a missing document.

// Publication is what a policy lets everyone do.
type Publication []opening

// PublicationOf returns what a policy opens in a bucket under a public access block.
func PublicationOf(bucket string, policy, block []byte) (Publication, error) {
	if policy == nil {
		return nil, nil
	}
	flags, err := parseBlock(block)
	if err != nil || flags.RestrictPublicBuckets {
		return nil, err
	}
	return parsePolicy(policy, bucket)
}

func (p Publication) meets(n need) bool {
	return slices.ContainsFunc(p, func(o opening) bool { return o.meets(n) })
}

// covers reports whether p allows all that an opening does.
func (p Publication) covers(o opening) bool {
	return slices.ContainsFunc(p, func(wide opening) bool {
		if wide.exact && !o.exact && o.action != 0 { // one key is less than the prefix of the same text
			return false
		}
		return wide.meets(need{action: o.action, object: o.prefix})
	})
}

// Within reports whether p opens nothing that other does not.
func (p Publication) Within(other Publication) bool {
	return !slices.ContainsFunc(p, func(o opening) bool { return !other.covers(o) })
}

// Beyond says in words what p opens and other does not, such as: read "img/*". It is empty if p is Within other.
func (p Publication) Beyond(other Publication) string {
	var all []string
	for _, o := range p {
		if text := o.String(); !other.covers(o) && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return strings.Join(all, " and ")
}

func (o opening) String() string {
	pattern := o.prefix
	if !o.exact {
		pattern += "*"
	}
	switch o.action {
	case accesskeys.Read:
		return fmt.Sprintf("read %q", pattern)
	case accesskeys.List:
		return fmt.Sprintf("list %q", pattern)
	}
	return "see that the bucket exists"
}

// Adds reports whether p lets everyone read or list a key, where other does not.
func (p Publication) Adds(key string, other Publication) bool {
	return slices.ContainsFunc([]accesskeys.Actions{accesskeys.Read, accesskeys.List}, func(action accesskeys.Actions) bool {
		n := need{action: action, object: key}
		return p.meets(n) && !other.meets(n)
	})
}

// StricterBlock returns a public access block with the flags of both. If one of them has all those, that is
// the result, and the first is preferred.
func StricterBlock(first, second []byte) ([]byte, error) {
	a, err := parseBlock(first)
	if err != nil {
		return nil, err
	}
	b, err := parseBlock(second)
	if err != nil {
		return nil, err
	}
	both := publicAccessBlock{
		BlockPublicAcls:       a.BlockPublicAcls || b.BlockPublicAcls,
		IgnorePublicAcls:      a.IgnorePublicAcls || b.IgnorePublicAcls,
		BlockPublicPolicy:     a.BlockPublicPolicy || b.BlockPublicPolicy,
		RestrictPublicBuckets: a.RestrictPublicBuckets || b.RestrictPublicBuckets,
	}
	switch both {
	case a:
		return first, nil
	case b:
		return second, nil
	}
	return encodeXML(publicAccessRoot, both)
}

func parseBlock(text []byte) (block publicAccessBlock, err error) {
	if text == nil {
		return block, nil
	}
	err = xml.Unmarshal(text, &block)
	return block, err
}
