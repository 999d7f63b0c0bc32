package snaps

import (
	"errors"

	"holdfast/health"
)

var (
	ErrEmptied = errors.New(health.SavedButEmptied)
	ErrBelow   = errors.New("saved, but with less than a safe margin")
)
