// Package usage counts the bytes that a node stores and moves, by vault and calendar month (UTC), in one
// file for each month. It knows nothing of prices or names, and no rule of the node depends on its figures.
// It stands on node/traffic for the classes of payload.
package usage
