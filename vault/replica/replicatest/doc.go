// Package replicatest makes replicas without a network, for tests of the layers above.
package replicatest
