package index

import (
	"fmt"

	"holdfast/seal"
)

// PlacesAll is Places for many chunks in one look at the index. The places of each chunk come in no stated order.
func (x *Index) PlacesAll(kind seal.Kind, ids []seal.ChunkID) ([][]Place, error) {
	places := make([][]Place, len(ids))
	err := x.view(func(t tx) {
		f := finder{x: x, t: t, runs: getRuns(t), frames: map[uint64]frame{}}
		for i, id := range ids {
			for _, found := range f.find(kind, id) {
				places[i] = append(places[i], found.Place)
			}
		}
	})
	if err != nil {
		return nil, fmt.Errorf("look up %d chunks: %w", len(ids), err)
	}
	return places, nil
}
