// Package leaving is an operator's way out of a network: what its node still waits for, from whom, and what each
// vault would lose if the operator stopped waiting. It prints nothing and moves no data. It stands on node/drain.
package leaving
