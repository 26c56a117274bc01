// Package management declares the management API: its wire types, and one variable for each operation, such as
// [OpCreateKey]. Package [github.com/floeberg/floeberg/api/client] calls these operations.
//
// Paths begin with /management/v1, and JSON fields are in snake_case. The tag doc describes a field.
package management
