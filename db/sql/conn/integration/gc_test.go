package integration

import _ "simulacrum/internal/host/roomy" // these tests allocate much and keep little
