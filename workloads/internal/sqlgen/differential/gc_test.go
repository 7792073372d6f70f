package differential_test

import _ "simulacrum/internal/roomy" // these tests allocate much and keep little
