// Package ownstore is one person's store: four ordinary nodes on up to four folders, which one process runs. It makes
// them, starts them on demand, and moves or remakes them when disks change. It knows no vault and no words, and stands
// on node, the layout in seats, and lock files in the home.
package ownstore
