package situation

import "holdfast/internal/remedy"

// MendClock returns the remedies for a store that doubts its clock. It returns nil for a vault in a network.
func (s Store) MendClock() remedy.Plan {
	const text = "check the clock, restart the store with " + remedy.Here + ", and try again"
	switch {
	case s.Alone:
		return only(RestartStore, text, remedy.Command{"store", "stop"})
	case s.Elsewhere:
		return only(GoToStore, "on the store's machine, "+text, remedy.Command{"store", "stop"})
	}
	return nil
}
