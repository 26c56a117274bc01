// Package icebergo runs iceberg-go as a real client against three nodes. It needs only Go.
package icebergo
