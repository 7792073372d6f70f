// Package routine runs the bodies of user-defined functions and procedures for one session.
//
//	conn --Cache.Call--> SQL body       --+
//	                     plpgsql.Function --+--> Host (implemented by conn) --> nested statements
//
// It interprets LANGUAGE sql itself and hands LANGUAGE plpgsql to package plpgsql. Both run their
// statements through the same Host, in the caller's transaction. Errors of the Host are returned
// with their causes intact, so that the session can still retry the transaction.
package routine
