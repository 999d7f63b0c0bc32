package snaps

import "errors"

var (
	ErrEmptied = errors.New("saved, but a source that held files before is empty; earlier snapshots have those files")
	ErrBelow   = errors.New("saved, but with less than a safe margin")
)
