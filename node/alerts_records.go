package node

import "holdfast/internal/remedy"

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
		Severity: Info, Category: "network", about: "records", Text: "the DHT record store is nearly full: records of the operators that have the most here are not kept",
		Remedy: remedy.Stepf("nothing is lost, as other nodes keep the records too; if one operator publishes far too many, remove it from the network"),
	}}
}
