// Package analysis turns the results of many runs into a document for a reader who does not know
// the tool. It has the tested guarantees and failures, the findings, and the limits of a pass.
//
//	run.Result --Add--> Evidence --Merge--> Campaign --New--> Document --> HTML, Markdown, JSON
//
// Evidence has a size that does not depend on the number of runs, and merges in any order. So a
// sweep can store it for a block of runs, and the document does not depend on how the sweep was
// divided. For the same reason the document has no wall times, apart from the day of the sweep.
package analysis
