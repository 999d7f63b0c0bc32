//go:build slow && !linux

package commandtest

import (
	"testing"

	"holdfast/testnet/stories/shoptest"
)

func withSystem(_ *shoptest.Shop, t *testing.T, _ []byte) {
	t.Log("the scenarios with a terminal, a small disk and kill -9 need Linux")
}
