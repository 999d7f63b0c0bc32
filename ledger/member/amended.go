package member

import (
	"crypto/rand"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the order in which requests and opinions have arrived, so that other members fetch
// only the new ones. It keeps the last ledger.MaxAmended, and begins anew with a new database.
// What was stored before the first amendment needs none: a member without a bookmark is told of a gap.

// Keys of aboutBucket. It may also have the key "noted", which nothing reads.
const (
	aboutAmendments = "amendments" // how many there have been
	aboutAmended    = "amended "   // followed by a number: a random tag, and the request
)

const tagSize = len(ledger.Bookmark{}.Tag)

func amendedKey(n int64) []byte { return append([]byte(aboutAmended), number(n)...) }

// noteAmended is called before a key is put into casesBucket or opinionsBucket, and notes one that is new.
func (x index) noteAmended(bucket string, key []byte) error {
	if x.get(bucket, key) != nil {
		return nil
	}
	return x.amend(key[:ident.CIDSize])
}

// amend appends an amendment of a request.
func (x index) amend(request []byte) error {
	n, about := x.number(aboutAmendments)+1, x.bucket(aboutBucket)
	row := slices.Concat(make([]byte, tagSize), request)
	if _, err := rand.Read(row[:tagSize]); err != nil {
		return err
	}
	return errors.Join(about.Put(amendedKey(n), row), about.Delete(amendedKey(n-ledger.MaxAmended)), about.Put([]byte(aboutAmendments), number(n)))
}

// amendment returns the bookmark behind an amendment, and its request. Number 0 stands before the first,
// and is tagged with the name of the database. The bookmark is zero for one that is not kept.
func (x index) amendment(n int64) (at ledger.Bookmark, request ident.CID) {
	if n == 0 {
		return ledger.Bookmark{Tag: x.moves()}, request
	}
	row := x.get(aboutBucket, amendedKey(n))
	if len(row) < tagSize {
		return at, request
	}
	request, _ = ident.CIDFromBytes(row[tagSize:]) // none in a row that only marks a gap
	return ledger.Bookmark{Number: n, Tag: [tagSize]byte(row)}, request
}

func (x index) lastAmended() ledger.Bookmark {
	at, _ := x.amendment(x.number(aboutAmendments))
	return at
}

// Amended returns the cases whose request, or an opinion about it, has arrived since a bookmark. It judges none.
func (s *Store) Amended(vault ident.CID, from ledger.Bookmark) (a ledger.Amendments, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return a, err
	}
	err = v.read(func(x index) (err error) {
		a.Next = x.lastAmended()
		requests, all := x.amendedSince(from, a.Next.Number)
		if all {
			a.Cases, all, err = x.encodeCases(requests)
		}
		a.Gap = !all
		return err
	})
	return a, err
}

// amendedSince returns the requests of the amendments behind a bookmark, each once; false if they are not known.
func (x index) amendedSince(from ledger.Bookmark, last int64) (requests []ident.CID, known bool) {
	if at, _ := x.amendment(from.Number); at != from || at == (ledger.Bookmark{}) {
		return nil, false
	}
	for n := from.Number + 1; n <= last; n++ {
		_, request := x.amendment(n)
		if !request.Defined() {
			return nil, false
		}
		if !slices.Contains(requests, request) {
			requests = append(requests, request)
		}
	}
	return requests, true
}

// encodeCases encodes the cases that are still kept; false if they do not fit into one answer.
func (x index) encodeCases(requests []ident.CID) (cases [][]byte, fit bool, err error) {
	total := 0
	for _, request := range requests {
		c, err := x.gather(request)
		if errors.Is(err, ledger.ErrUnknownRequest) {
			continue
		}
		if err != nil {
			return nil, false, err
		}
		p, err := c.Encode()
		if total += len(p); err != nil || total > ledger.MaxAmendedBytes {
			return nil, false, nil
		}
		cases = append(cases, p)
	}
	return cases, true, nil
}
