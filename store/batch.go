package store

// Batch is the state of an operation that takes several shards through the same steps. A shard
// whose step fails takes no further one, and does not stop the others.
type Batch struct {
	Keys []Key
	Errs []error // one for each key; nil while all its steps have succeeded
}

// NewBatch returns a batch in which no step has failed.
func NewBatch(keys []Key) Batch { return Batch{keys, make([]error, len(keys))} }

// Step calls f for every shard that has not failed, with its position.
func (b Batch) Step(f func(i int, key Key) error) {
	for i, key := range b.Keys {
		if b.Errs[i] == nil {
			b.Errs[i] = f(i, key)
		}
	}
}

// Fail ends the operation for every shard that has not failed yet, and returns all results.
func (b Batch) Fail(err error) []error {
	b.Step(func(int, Key) error { return err })
	return b.Errs
}

// StepTogether calls f once, with the shards that have not failed and that chosen accepts. F returns
// one result for each. It is not called without a shard.
func (b Batch) StepTogether(chosen func(i int) bool, f func(keys []Key) []error) {
	var positions []int
	var keys []Key
	for i, key := range b.Keys {
		if b.Errs[i] == nil && chosen(i) {
			positions = append(positions, i)
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return
	}
	for n, err := range f(keys) {
		b.Errs[positions[n]] = err
	}
}
