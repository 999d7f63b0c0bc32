package prose

// Terms returns one of the two wordings of a sentence. A nil Terms takes that of a network, which JSON carries.
type Terms func(network, disks string) string

// Of returns the chosen wording.
func (c Terms) Of(network, disks string) string {
	if c == nil {
		return network
	}
	return c(network, disks)
}

// TermsError is a failure with two wordings. Its text is that of a network.
type TermsError struct{ Network, Disks string }

func (e TermsError) Error() string { return e.Network }

// ForDisks returns the other wording.
func (e TermsError) ForDisks() string { return e.Disks }
