package tablestore

import (
	"fmt"
	"slices"
	"testing"

	"holdfast/bucket/table"
)

// An earlier release reads the author as an ordinary change of a hidden row.
func TestAnAuthorIsEncodedAsAChange(t *testing.T) {
	row, by := &change{Row: table.Row{Key: []byte("a")}, gone: true}, table.Author{ID: "HF1", Name: "shop"}
	encoded := appendTransaction(nil, transaction{number: 1, changes: []*change{row}, author: by})
	if want := "\x02" + "\x02\x00a\x01\x08HF1 shop\x00" + "\x01a\x00"; string(encoded[16:]) != want {
		t.Errorf("%q, want %q", encoded[16:], want)
	}
	if all, err := parseTransactions(encoded, 0); err != nil || all[0].author != by || len(all[0].changes) != 1 {
		t.Errorf("%+v, %v", all, err)
	}
}

func TestSortedRowsCanBeReadAgain(t *testing.T) {
	s, err := NewSorted(t.TempDir())
	check(t, err)
	defer s.Close()
	s.sorter.memory = 200
	for i := range 99 {
		check(t, s.Add(table.Row{Key: fmt.Append(nil, i*7%10), Value: fmt.Appendf(nil, "%02d", i)}))
	}
	for range 2 {
		var got []string
		for row, err := range s.All() {
			check(t, err)
			got = append(got, string(row.Key)+string(row.Value))
		}
		if len(got) != 99 || !slices.IsSorted(got) {
			t.Fatal(got)
		}
	}
}
