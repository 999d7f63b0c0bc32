// Package shoptest runs commands against a vault on nodes in the same process. Only tests import it.
package shoptest
