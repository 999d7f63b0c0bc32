// Package footprint keeps the program's heap within a tight memory budget, and words the warnings about too little
// memory. It does not know which command runs, nor how a warning is shown. It stands on internal/system/memory.
package footprint
