// Package requests asks for releases, merges what members know of requests, hands them guardians'
// approvals, vetoes and confirmations, and carries out or undoes a release. Its functions need only a
// poll.Council, so a guardian without a device uses them too. The members decide, not this package.
package requests
