package keys

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/BurntSushi/toml"

	"holdfast/internal/tomlfile"
	"holdfast/internal/typed"
)

const heading = `# The secrets of a holdfast gateway's clients. Keep this file private.
# A running endpoint follows changes. Adding or removing a key by command drops other comments.

`

type document struct {
	Keys []entry `toml:"key"`
}

type entry struct {
	Name          string   `toml:"name"`
	ID            string   `toml:"id"`
	Secret        string   `toml:"secret"`
	Allow         []string `toml:"allow,omitempty"`
	CreateBuckets bool     `toml:"create_buckets,omitempty"`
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
		keys[i] = Key{ID: e.ID, Secret: e.Secret, Name: e.Name, CreateBuckets: e.CreateBuckets}
		for _, text := range e.Allow {
			r, err := ParseRight(text)
			if err != nil {
				return nil, fmt.Errorf("key %.60q: %w", e.Name, err)
			}
			keys[i].Rights = append(keys[i].Rights, r)
		}
	}
	return NewSet(keys...)
}

// encode returns only what can be read again.
func encode(s *Set) ([]byte, error) {
	var doc document
	for _, k := range s.keys {
		e := entry{Name: k.Name, ID: k.ID, Secret: k.Secret, CreateBuckets: k.CreateBuckets}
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
		return nil, fmt.Errorf("%w: the file of access keys may have %d MiB", typed.ErrLong, maxFile>>20)
	}
	_, err := decode(text.Bytes())
	return text.Bytes(), err
}
