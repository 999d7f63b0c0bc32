package wire

import (
	"fmt"
	"maps"
	"reflect"

	"github.com/fxamacker/cbor/v2"
)

// Overlay returns the map p with the fields of the struct v in the place of its own. An optional
// field that v leaves out is removed. All other keys of p stay as they are, unknown ones too.
func Overlay[T any](p []byte, v T) ([]byte, error) {
	top, err := Encode(v)
	if err != nil {
		return nil, err
	}
	pairs, err := pairsOf(p)
	if err != nil {
		return nil, err
	}
	others, err := pairsOf(top)
	if err != nil {
		return nil, err
	}
	for _, f := range shapeOf(reflect.TypeFor[T]()).fields {
		delete(pairs, string(f.name))
	}
	maps.Copy(pairs, others)
	return Encode(pairs)
}

// pairsOf returns the encoded values of a map by their keys.
func pairsOf(p []byte) (map[string]cbor.RawMessage, error) {
	if err := Validate(p); err != nil {
		return nil, err
	}
	pairs := map[string]cbor.RawMessage{}
	if err := decMode.Unmarshal(p, &pairs); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return pairs, nil
}
