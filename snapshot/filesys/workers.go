package filesys

// MaxWorkers is more than two cores need: a worker also waits for the disk, and
// for its turn in a segment.
const MaxWorkers = 4
