/** Tests of compatibility with released builds and with the data they stored. */
package sfo.it.release;
