//go:build slow

package bucketvault_test

import (
	"bytes"
	"strings"
	"testing"

	"holdfast/gateway/bucketvault"
	"holdfast/testnet"
)

func TestAGatewayNamesTheHolderOfWrongBytes(t *testing.T) {
	const bad = 2
	office := newWorld(t, 4, nil)
	g := office.gateway(true)
	_, seg := g.commit()
	c, warnings := office.config(false), make(chan string, 8)
	c.Options.Warn = func(text string) {
		if strings.Contains(text, "corrupt data") {
			warnings <- text
		}
	}
	reader := must(bucketvault.Open(t.Context(), c))(t)
	defer reader.Close()
	office.harm(testnet.Corrupt, g.seats[bad])
	for row, want := range seg.rows {
		got := make([]byte, len(want))
		eventually(t, "a row", func() bool { return reader.ReadUnproven(t.Context(), seg.id, row, 0, got, func() {}) == nil })
		if bytes.Equal(got, want) == (row == bad) {
			t.Errorf("row %d has the wrong content for this test", row)
		}
		reader.Confirm(t.Context(), seg.id, row, 0, got)
	}
	if len(warnings) != 1 || !strings.Contains(<-warnings, g.seats[bad].Node.String()) {
		t.Error("the gateway has not named exactly the holder, once")
	}
}
