// Package traffic counts and limits what a node transfers: payload by the operator's bandwidth
// limits, and proofs by a fixed allowance for each peer and vault. It does not decide who may ask.
// The bandwidth limits come from settings.
package traffic
