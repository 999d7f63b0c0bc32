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
