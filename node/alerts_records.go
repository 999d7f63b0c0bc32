package node

// recordsFull is how full the store of the DHT's records may be before an operator is told.
const recordsFull = 0.9

// stored is how full that store is; a node without a network keeps no records.
func (n *Node) stored() float64 {
	if n.host == nil {
		return 0
	}
	return n.host.Stored()
}

func ofRecords(stored float64) []Alert {
	if stored < recordsFull {
		return nil
	}
	return []Alert{{
		Severity: Info, Category: "network", about: "records", Text: "the memory for records of the DHT is nearly full: operators with the most records here go without",
		Hint: "nothing is lost, others keep them too; where one operator publishes far too much, take it off the roster",
	}}
}
