/** The running parts of a member, beside its log. */
@NullMarked
package org.remora.group.member;

import org.jspecify.annotations.NullMarked;
