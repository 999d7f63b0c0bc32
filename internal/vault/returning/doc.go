// Package returning knows which segments an undo has just taken out of the trash, and waits for their holders.
// It judges no vault, and stands on releases and shardrpc.
//
// SPEC: Holders do not serve their trash, and learn of an undo with a delay. So for two hours after an undo,
// refusal 12 proves no loss of its segments.
package returning
