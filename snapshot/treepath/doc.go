// Package treepath splits and joins paths in a snapshot, whose elements are separated by
// slashes on every system. It knows no trees and no disk.
package treepath
