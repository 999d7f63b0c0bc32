//go:build slow

package networkrpc

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
)

func TestRefusalsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/spec/network.md")
	if err != nil {
		t.Fatal(err)
	}
	for i, row := range refusals[3:] {
		if !strings.Contains(string(page), "\n| "+strconv.FormatUint(row.Number, 10)+" | ") {
			t.Errorf("refusal %d is not in docs/spec/network.md", row.Number)
		}
		for _, earlier := range refusals[:3+i] {
			if earlier.Number == row.Number || errors.Is(row.Err, earlier.Err) {
				t.Errorf("refusal %d hides %d", earlier.Number, row.Number)
			}
		}
	}
}
