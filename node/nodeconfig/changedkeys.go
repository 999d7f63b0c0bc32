package nodeconfig

import (
	"reflect"
	"slices"
	"strings"
)

// This file holds how a node notices that its node.toml is newer than what it goes by: most
// keys are read when the node starts.

// ChangedKeys returns the keys of node.toml that say something else than what the node goes by.
// Volumes and their sizes are taken from what the commands have written last.
func ChangedKeys(file, started, current Config) (keys []string) {
	started.Capacity, started.Volumes = current.Capacity, current.Volumes
	started.Announce, started.HostName = file.Announce, file.HostName // the node follows them
	a, b := reflect.ValueOf(file.filled()), reflect.ValueOf(started.filled())
	for i := range a.NumField() {
		if !reflect.DeepEqual(a.Field(i).Interface(), b.Field(i).Interface()) {
			key, _, _ := strings.Cut(a.Type().Field(i).Tag.Get("toml"), ",")
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}
