package poll

import "fmt"

// Doubts says, in a sentence each, why this view of the vault may not be the newest.
func (st Standing) Doubts() (all []string) {
	for _, lane := range st.Older {
		all = append(all, fmt.Sprintf("the operators show an older history of lane %s than this machine has seen: they may have been rolled back", lane))
	}
	if st.Freshness == 0 && len(st.Older) == 0 {
		all = append(all, st.Shortfall()+": newer snapshots may exist")
	}
	return all
}
