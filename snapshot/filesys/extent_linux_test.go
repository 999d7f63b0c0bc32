package filesys

import (
	"slices"
	"testing"
)

// seekAnswers gives one offset to each call of Seek.
type seekAnswers []int64

func (s *seekAnswers) Seek(int64, int) (int64, error) {
	at := (*s)[0]
	*s = (*s)[1:]
	return at, nil
}

// A virtual machine may discard a block between the questions where its data begins and ends.
func TestDataAfterNewHoleIsFound(t *testing.T) {
	got, err := FindExtents(&seekAnswers{4096, 4096, 8192, 16384}, 16384)
	if err != nil || len(got) < 2 || !slices.Equal(got[len(got)-2:], []int64{8192, 8192}) {
		t.Errorf("extents %v lack the data after the new hole (%v)", got, err)
	}
}
