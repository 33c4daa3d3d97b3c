/** Internal. What all commands use: settings, output and logging. */
@NullMarked
package io.escapement.cli.base;

import org.jspecify.annotations.NullMarked;
