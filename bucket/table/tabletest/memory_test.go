package tabletest

import (
	"testing"

	"holdfast/bucket/table"
)

func TestMemory(t *testing.T) {
	Run(t, func(*testing.T) table.Store { return &Memory{} })
}
