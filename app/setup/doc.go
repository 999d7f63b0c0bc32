// Package setup holds the rules of a machine's first set-up. A Request is what flags and answers say. A Plan adds what the
// machine has: how it comes to its vault, which operators it is offered, where its kit may lie, which jobs are missing, and
// which questions are open. A Run applies the plan, and reports events. The plan also says which steps are due, and in
// which order. A Successor takes over a lost machine's settings.
//
// It asks and prints nothing, and installs no timer. It stands on vault, vault/jobs and the closed network's pass.
package setup
