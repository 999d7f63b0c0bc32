package reach

import "testing"

func TestAnAnnouncedNameIsJudgedByItsAddress(t *testing.T) {
	name := Beside([]Endpoint{{host: "203.0.113.1", port: 1}}, []Endpoint{{host: "ben.example", port: 1}})[0]
	for resolved, want := range map[string]bool{"203.0.113.2:1": true, "192.168.1.1:1": false, "127.0.0.1:1": false, "[::ffff:10.0.0.1]:1": false} {
		if err := name.admit(resolved); (err == nil) != want {
			t.Errorf("%s: %v", resolved, err)
		}
	}
}
