package accesskeys

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

const heading = `# The secrets of a holdfast gateway's clients. Keep this file private.
# A running endpoint follows changes. Adding or removing a key by command drops other comments.

`

// document is the file. The comments of the fields are the table in docs/reference/configuration.md.
type document struct {
	// One access key or token.
	Keys []entry `toml:"key"`
}

type entry struct {
	// Up to [maxField] letters, digits and `. _ - @ + $`. It is also the S3 user ID, so a later key of the same name
	// owns the same buckets. Required.
	Name string `toml:"name"`
	// The access key ID: 3 to [maxField] ASCII letters, digits and `. _ - @ +`. Required.
	ID string `toml:"id"`
	// 8 to [maxField] characters on one line. Required.
	Secret string `toml:"secret"`
	// Rights, each as `ACTIONS:BUCKET/PREFIX`, such as `read,list:photos/2026/`. The bucket `*`, or none, means all
	// buckets. Default: no rights.
	Allow []string `toml:"allow,omitempty"`
	// Whether the key may create buckets, and has all rights in those.
	CreateBuckets bool `toml:"create_buckets,omitempty"`
	// Whether its derived keys are denied any lock beyond a bucket's default.
	NoDerivedLocks bool `toml:"no_derived_locks,omitempty"`
	// Revoked [derived keys](../spec/buckets.md#derived-keys), each as an ID, or as `TIME BUCKET/PREFIX/`. Default: none.
	Revoked []string `toml:"revoked,omitempty"`
}

func decode(data []byte) (*Set, error) {
	var doc document
	if err := tomlfile.DecodeKnown(typed.Text(data), &doc); err != nil {
		if syntax, ok := errors.AsType[toml.ParseError](err); ok { // its message may quote a secret
			return nil, fmt.Errorf(`line %d is not valid TOML; write each setting once, as in name = "shop"`, syntax.Position.Line)
		}
		return nil, err
	}
	keys := make([]Key, len(doc.Keys))
	for i, e := range doc.Keys {
		keys[i] = Key{ID: e.ID, Secret: e.Secret, Name: e.Name, CreateBuckets: e.CreateBuckets, NoDerivedLocks: e.NoDerivedLocks}
		for _, text := range e.Allow {
			r, err := ParseRight(text)
			if err != nil {
				return nil, fmt.Errorf("key %.60q: %w", e.Name, err)
			}
			keys[i].Rights = append(keys[i].Rights, r)
		}
		for _, text := range e.Revoked {
			if err := keys[i].decodeRevocation(text); err != nil {
				return nil, fmt.Errorf("key %.60q: revoked: %w", e.Name, err)
			}
		}
	}
	return NewSet(keys...)
}

func (k *Key) decodeRevocation(text string) error {
	if !isPrefix(text) {
		return k.revoke(text, time.Time{})
	}
	stamp, place, _ := strings.Cut(text, " ")
	at, err := time.Parse(time.RFC3339, stamp)
	if err != nil {
		return fmt.Errorf(`%.100q must have a time before the prefix, as in "2030-01-02T09:30:00Z shops/12/"`, text)
	}
	return k.revoke(place, at)
}

// Revocations returns what the file says about the keys that were derived from this one.
func (k *Key) Revocations() (all []string) {
	for target, at := range k.revoked {
		if isPrefix(target) {
			target = at.UTC().Format(time.RFC3339) + " " + target
		}
		all = append(all, target)
	}
	slices.Sort(all)
	return all
}

// encode returns only what can be read again.
func encode(s *Set) ([]byte, error) {
	var doc document
	for _, k := range s.keys {
		e := entry{Name: k.Name, ID: k.ID, Secret: k.Secret, CreateBuckets: k.CreateBuckets, NoDerivedLocks: k.NoDerivedLocks, Revoked: k.Revocations()}
		for _, r := range k.Rights {
			e.Allow = append(e.Allow, r.String())
		}
		doc.Keys = append(doc.Keys, e)
	}
	text := bytes.NewBufferString(heading)
	encoder := toml.NewEncoder(text)
	encoder.Indent = ""
	if err := encoder.Encode(doc); err != nil {
		return nil, err
	}
	if text.Len() > maxFile {
		return nil, fmt.Errorf("%w: it may have %d MiB, so nothing was changed", ErrFull, maxFile>>20)
	}
	_, err := decode(text.Bytes())
	return text.Bytes(), err
}

// IsFile reports whether a text is a file of access keys or tokens that has any.
func IsFile(content []byte) bool {
	if !bytes.Contains(content, []byte("[[key]]")) {
		return false
	}
	if bytes.HasPrefix(content, []byte(heading)) { // also after a mistake in it
		return true
	}
	s, err := decode(content)
	return err == nil && len(s.keys) > 0
}
