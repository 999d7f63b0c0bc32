//go:build slow

package mailer

import (
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/internal/ident"
)

func TestPowerCutKeepsTheFirstRecordOfTheMail(t *testing.T) {
	disk := powercut.New(t)
	m := Mailer{Config: Config{Dir: disk.Dir}}
	if err := m.saveFile(ident.PublicKey{}); err != nil {
		t.Fatal(err)
	}
	disk.WantFlushed(t, "saving the mailer's records")
}
