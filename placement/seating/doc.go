// Package seating chooses which folders hold a store's seats when a disk is added or replaced, and says what room
// results. It moves nothing. It stands on the store's layout, and on the promise that package holdings gives it.
package seating
