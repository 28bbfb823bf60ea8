/**
 * Random lives of a whole group in the simulator. {@link org.remora.campaign.Campaign} runs them
 * with an application's service. Use this artifact on the class path, not on the module path.
 */
@NullMarked
package org.remora.campaign;

import org.jspecify.annotations.NullMarked;
