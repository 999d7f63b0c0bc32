package jobs

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/notify"
)

// The reference has one table for [notify], which is made from notify.Config.
func TestNotifyKeysAreAsDocumented(t *testing.T) {
	var documented []string
	for _, field := range reflect.VisibleFields(reflect.TypeFor[notify.Config]()) {
		name, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		documented = append(documented, "notify."+name)
	}
	var taken []string
	for _, k := range notifyKeys() {
		taken = append(taken, k.name)
	}
	if taken = append(taken, "notify.mail-guardians"); !slices.Equal(taken, documented) { // only nodes take that one
		t.Errorf("jobs and nodes take %v, and the reference has %v", taken, documented)
	}
}
