;; The inner loops of scans, with 128-bit vector instructions. `npm run build` assembles this file.
;;
;; Parameters of type i32 are addresses in the memory, unless a comment says otherwise. `$end` is the
;; address after the last element. No function calls another in its inner loop, because V8
;; may not inline it. Each has a plain loop with the same result, in `plain-chunk.ts` or `doubles.ts`.
(module
  (import "host" "memory" (memory 1))

  ;; ---- Packed integers ----

  ;; Unpacks whole mini-blocks of 128 values to 32-bit integers. `$widths` has a byte for each.
  (func $unpack (export "unpack") (param $packed i32) (param $widths i32) (param $out i32) (param $end i32)
    (local $width i32) (local $half i32) (local $blockEnd i32) (local $unused i32)
    (local $bits v128) (local $bytes0 v128) (local $bytes1 v128) (local $factors0 v128) (local $factors1 v128)
    (local.set $width (i32.const -1))
    (loop $miniBlocks
      ;; Eight values take `$width` bytes, so the same swizzles and factors serve until the width changes.
      (if (i32.ne (local.get $width) (i32.load8_u (local.get $widths)))
        (then
          (local.set $width (i32.load8_u (local.get $widths)))
          (local.set $unused (i32.sub (i32.const 32) (local.get $width)))
          ;; The first bit of values 0 to 3.
          (local.set $bits (i32x4.mul (v128.const i32x4 0 1 2 3) (i32x4.splat (local.get $width))))
          (local.set $bytes0 (call $bytesOf (local.get $bits)))
          (local.set $factors0 (call $factorsOf (local.get $bits) (local.get $width)))
          ;; Values 4 to 7 begin at byte `$half`, in its middle if the width is odd.
          (local.set $half (i32.shr_u (local.get $width) (i32.const 1)))
          (local.set $bits
            (i32x4.add (local.get $bits)
              (i32x4.splat (i32.shl (i32.and (local.get $width) (i32.const 1)) (i32.const 2)))))
          (local.set $bytes1 (call $bytesOf (local.get $bits)))
          (local.set $factors1 (call $factorsOf (local.get $bits) (local.get $width)))))
      (local.set $blockEnd (i32.add (local.get $out) (i32.const 512)))
      (if (i32.le_u (local.get $width) (i32.const 25))
        (then
          ;; A value lies within four bytes. A swizzle moves those into its lane, a product moves its
          ;; bits to the top of the lane, and a shift moves them down.
          (loop $eights
            (v128.store (local.get $out)
              (i32x4.shr_u
                (i32x4.mul (i8x16.swizzle (v128.load (local.get $packed)) (local.get $bytes0)) (local.get $factors0))
                (local.get $unused)))
            (v128.store offset=16 (local.get $out)
              (i32x4.shr_u
                (i32x4.mul
                  (i8x16.swizzle (v128.load (i32.add (local.get $packed) (local.get $half))) (local.get $bytes1))
                  (local.get $factors1))
                (local.get $unused)))
            (local.set $packed (i32.add (local.get $packed) (local.get $width)))
            (local.set $out (i32.add (local.get $out) (i32.const 32)))
            (br_if $eights (i32.lt_u (local.get $out) (local.get $blockEnd)))))
        (else
          (call $unpackWide (local.get $packed) (local.get $width) (local.get $out)
            (local.get $bytes0) (local.get $factors0))
          (call $unpackWide (i32.add (local.get $packed) (local.get $half)) (local.get $width)
            (i32.add (local.get $out) (i32.const 16)) (local.get $bytes1) (local.get $factors1))
          (local.set $packed (i32.add (local.get $packed) (i32.shl (local.get $width) (i32.const 4))))
          (local.set $out (local.get $blockEnd))))
      (local.set $widths (i32.add (local.get $widths) (i32.const 1)))
      (br_if $miniBlocks (i32.lt_u (local.get $out) (local.get $end)))))

  ;; Unpacks four of every eight values of a mini-block with more than 25 bits. Such a value may
  ;; reach into a fifth byte, so its first byte and the next four are moved into place separately.
  (func $unpackWide (param $packed i32) (param $width i32) (param $out i32) (param $bytes v128) (param $factors v128)
    (local $end i32) (local $mask v128) (local $firstByte v128)
    (local.set $end (i32.add (local.get $out) (i32.const 512)))
    (local.set $mask (i32x4.splat (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (local.get $width)))))
    ;; A swizzle gives 0 for a number beyond 15.
    (local.set $firstByte (v128.or (local.get $bytes) (i32x4.splat (i32.const 0x70707000))))
    (loop $eights
      (v128.store (local.get $out)
        (v128.and (local.get $mask)
          (v128.or
            (i32x4.shr_u
              (i32x4.mul (i8x16.swizzle (v128.load (local.get $packed)) (local.get $firstByte)) (local.get $factors))
              (i32.const 8))
            (i32x4.mul
              (i8x16.swizzle (v128.load offset=1 (local.get $packed)) (local.get $bytes))
              (local.get $factors)))))
      (local.set $packed (i32.add (local.get $packed) (local.get $width)))
      (local.set $out (i32.add (local.get $out) (i32.const 32)))
      (br_if $eights (i32.lt_u (local.get $out) (local.get $end)))))

  ;; For each lane, the numbers of the four bytes from the one that has this bit.
  (func $bytesOf (param $bits v128) (result v128)
    (i32x4.add
      (i8x16.shuffle 0 0 0 0 4 4 4 4 8 8 8 8 12 12 12 12
        (i32x4.shr_u (local.get $bits) (i32.const 3))
        (local.get $bits))
      (i32x4.splat (i32.const 0x03020100))))

  ;; For each lane, 2^(32 - width - bit % 8), or for a width above 25, 2^(8 - bit % 8). With a width
  ;; of 0 that overflows to 0, as it should.
  (func $factorsOf (param $bits v128) (param $width i32) (result v128)
    (i32x4.shl
      (v128.and
        (i8x16.swizzle (v128.const i8x16 128 64 32 16 8 4 2 1 128 64 32 16 8 4 2 1)
          (v128.and (local.get $bits) (i32x4.splat (i32.const 7))))
        (i32x4.splat (i32.const 255)))
      (select (i32.sub (i32.const 25) (local.get $width)) (i32.const 1) (i32.le_u (local.get $width) (i32.const 25)))))

  ;; Replaces deltas with their running sum from the value `$start`, four at a time. `$zigzag` is 1
  ;; if the deltas have their sign in the lowest bit, and otherwise 0.
  (func $addUp (export "addUp") (param $at i32) (param $end i32) (param $start i32) (param $zigzag i32)
    (local $x v128) (local $last v128) (local $zero v128)
    (local.set $last (i32x4.splat (local.get $start)))
    (loop $fours
      (local.set $x (v128.load (local.get $at)))
      (if (local.get $zigzag)
        (then
          (local.set $x
            (v128.xor
              (i32x4.shr_u (local.get $x) (i32.const 1))
              (i32x4.shr_s (i32x4.shl (local.get $x) (i32.const 31)) (i32.const 31))))))
      ;; Add each lane to the next, and then each pair to the next.
      (local.set $x
        (i32x4.add (local.get $x)
          (i8x16.shuffle 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 (local.get $zero) (local.get $x))))
      (local.set $x
        (i32x4.add (local.get $x)
          (i8x16.shuffle 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 (local.get $zero) (local.get $x))))
      (local.set $x (i32x4.add (local.get $x) (local.get $last)))
      (v128.store (local.get $at) (local.get $x))
      (local.set $last
        (i8x16.shuffle 12 13 14 15 12 13 14 15 12 13 14 15 12 13 14 15 (local.get $x) (local.get $x)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $fours (i32.lt_u (local.get $at) (local.get $end)))))

  ;; The next three convert unsigned integers to doubles, two at a time.

  ;; origin + x
  (func $toIntegers (export "toIntegers") (param $at i32) (param $end i32) (param $out i32) (param $origin f64)
    (local $origins v128)
    (local.set $origins (f64x2.splat (local.get $origin)))
    (loop $pairs
      (v128.store (local.get $out)
        (f64x2.add (f64x2.convert_low_i32x4_u (v128.load64_zero (local.get $at))) (local.get $origins)))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $pairs (i32.lt_u (local.get $at) (local.get $end)))))

  ;; (origin + x) / by
  (func $toDoubles (export "toDoubles") (param $at i32) (param $end i32) (param $out i32) (param $origin f64) (param $by f64)
    (local $origins v128) (local $divisors v128)
    (local.set $origins (f64x2.splat (local.get $origin)))
    (local.set $divisors (f64x2.splat (local.get $by)))
    (loop $pairs
      (v128.store (local.get $out)
        (f64x2.div
          (f64x2.add (f64x2.convert_low_i32x4_u (v128.load64_zero (local.get $at))) (local.get $origins))
          (local.get $divisors)))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $pairs (i32.lt_u (local.get $at) (local.get $end)))))

  ;; (origin + x) * by, rounded to single precision, which must not overflow or be subnormal. The low
  ;; 29 bits are rounded away, ties to even, which spares two conversions.
  (func $toFloats (export "toFloats") (param $at i32) (param $end i32) (param $out i32) (param $origin f64) (param $by f64)
    (local $origins v128) (local $factors v128) (local $x v128) (local $one v128) (local $belowHalf v128) (local $kept v128)
    (local.set $one (i64x2.splat (i64.const 1)))
    (local.set $belowHalf (i64x2.splat (i64.const 0x0fffffff)))
    (local.set $kept (i64x2.splat (i64.const -0x20000000)))
    (local.set $origins (f64x2.splat (local.get $origin)))
    (local.set $factors (f64x2.splat (local.get $by)))
    (loop $pairs
      (local.set $x
        (f64x2.mul
          (f64x2.add (f64x2.convert_low_i32x4_u (v128.load64_zero (local.get $at))) (local.get $origins))
          (local.get $factors)))
      (v128.store (local.get $out)
        (v128.and (local.get $kept)
          (i64x2.add
            (i64x2.add (local.get $x) (local.get $belowHalf))
            (v128.and (i64x2.shr_u (local.get $x) (i32.const 29)) (local.get $one)))))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $pairs (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Writes a bit for each unsigned integer, eight at a time: whether it exceeds the value `$least`
  ;; by at most the value `$span`.
  (func $testRange (export "testRange") (param $at i32) (param $end i32) (param $bits i32) (param $least i32) (param $span i32)
    (local $leasts v128) (local $spans v128)
    (local.set $leasts (i32x4.splat (local.get $least)))
    (local.set $spans (i32x4.splat (local.get $span)))
    (loop $eights
      (i32.store8 (local.get $bits)
        (i16x8.bitmask
          (i16x8.narrow_i32x4_s
            (i32x4.le_u (i32x4.sub (v128.load (local.get $at)) (local.get $leasts)) (local.get $spans))
            (i32x4.le_u (i32x4.sub (v128.load offset=16 (local.get $at)) (local.get $leasts)) (local.get $spans)))))
      (local.set $bits (i32.add (local.get $bits) (i32.const 1)))
      (local.set $at (i32.add (local.get $at) (i32.const 32)))
      (br_if $eights (i32.lt_u (local.get $at) (local.get $end)))))

  ;; The sum of unsigned integers.
  (func $sumIntegers (export "sumIntegers") (param $at i32) (param $end i32) (result f64)
    (local $sums v128) (local $sum i64)
    (block $done
      (loop $fours
        (br_if $done (i32.gt_u (i32.add (local.get $at) (i32.const 16)) (local.get $end)))
        (local.set $sums
          (i64x2.add (local.get $sums)
            (i64x2.add (v128.load32x2_u (local.get $at)) (v128.load32x2_u offset=8 (local.get $at)))))
        (local.set $at (i32.add (local.get $at) (i32.const 16)))
        (br $fours)))
    (local.set $sum (i64.add (i64x2.extract_lane 0 (local.get $sums)) (i64x2.extract_lane 1 (local.get $sums))))
    (block $done
      (loop $rest
        (br_if $done (i32.ge_u (local.get $at) (local.get $end)))
        (local.set $sum (i64.add (local.get $sum) (i64.load32_u (local.get $at))))
        (local.set $at (i32.add (local.get $at) (i32.const 4)))
        (br $rest)))
    (f64.convert_i64_s (local.get $sum)))

  ;; ---- Dictionaries of strings ----

  ;; Both kernels write strings one after another from `$out` on, 16 bytes at a time. `$ends` has the
  ;; offset after each string, and `$end` is that of `$ends`. Their plain loops are in `dictionaries.ts`.

  ;; Each string is the first bytes of the one before it, as many as `$prefixes` says, and then the
  ;; next bytes of `$suffixes`. The first 32 bytes stay in registers, because loading what two stores
  ;; have just written is slow.
  (func $joinPrefixes (export "joinPrefixes")
    (param $ends i32) (param $end i32) (param $prefixes i32) (param $suffixes i32) (param $out i32)
    (local $at i32) (local $before i32) (local $prefix i32) (local $length i32) (local $own i32) (local $k i32)
    (local $low v128) (local $high v128) (local $kept v128) (local $lowLanes v128) (local $highLanes v128)
    (local.set $lowLanes (v128.const i8x16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15))
    (local.set $highLanes (v128.const i8x16 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31))
    (local.set $at (local.get $out))
    (loop $strings
      (local.set $prefix (i32.load (local.get $prefixes)))
      (local.set $length (i32.sub (i32.add (local.get $out) (i32.load (local.get $ends))) (local.get $at)))
      ;; Where the string would begin if its prefix were stored before its suffix.
      (local.set $own (i32.sub (local.get $suffixes) (local.get $prefix)))
      (local.set $kept
        (i8x16.splat (select (local.get $prefix) (i32.const 32) (i32.lt_u (local.get $prefix) (i32.const 32)))))
      (local.set $low
        (v128.bitselect (local.get $low) (v128.load (local.get $own))
          (i8x16.gt_s (local.get $kept) (local.get $lowLanes))))
      (local.set $high
        (v128.bitselect (local.get $high) (v128.load offset=16 (local.get $own))
          (i8x16.gt_s (local.get $kept) (local.get $highLanes))))
      (v128.store (local.get $at) (local.get $low))
      (v128.store offset=16 (local.get $at) (local.get $high))
      (if (i32.gt_u (local.get $length) (i32.const 32))
        (then
          (local.set $k (i32.const 32))
          (block $done
            (loop $shared
              (br_if $done (i32.ge_u (local.get $k) (local.get $prefix)))
              (v128.store (i32.add (local.get $at) (local.get $k))
                (v128.load (i32.add (local.get $before) (local.get $k))))
              (local.set $k (i32.add (local.get $k) (i32.const 16)))
              (br $shared)))
          (local.set $k (local.get $prefix))
          (loop $rest
            (v128.store (i32.add (local.get $at) (local.get $k))
              (v128.load (i32.add (local.get $own) (local.get $k))))
            (local.set $k (i32.add (local.get $k) (i32.const 16)))
            (br_if $rest (i32.lt_u (local.get $k) (local.get $length))))))
      (local.set $before (local.get $at))
      (local.set $at (i32.add (local.get $at) (local.get $length)))
      (local.set $suffixes (i32.add (local.get $own) (local.get $length)))
      (local.set $prefixes (i32.add (local.get $prefixes) (i32.const 4)))
      (local.set $ends (i32.add (local.get $ends) (i32.const 4)))
      (br_if $strings (i32.lt_u (local.get $ends) (local.get $end)))))

  ;; Each string is copied from `$text`, at the offset that `$starts` has for it. The first goes to
  ;; `$at`, and `$out` is where offset 0 would lie.
  (func $copyStrings (export "copyStrings")
    (param $ends i32) (param $end i32) (param $starts i32) (param $text i32) (param $out i32) (param $at i32)
    (local $from i32) (local $after i32)
    (loop $strings
      (local.set $from (i32.add (local.get $text) (i32.load (local.get $starts))))
      (local.set $after (i32.add (local.get $out) (i32.load (local.get $ends))))
      (loop $parts
        (v128.store (local.get $at) (v128.load (local.get $from)))
        (v128.store offset=16 (local.get $at) (v128.load offset=16 (local.get $from)))
        (local.set $from (i32.add (local.get $from) (i32.const 32)))
        (local.set $at (i32.add (local.get $at) (i32.const 32)))
        (br_if $parts (i32.lt_u (local.get $at) (local.get $after))))
      (local.set $at (local.get $after))
      (local.set $starts (i32.add (local.get $starts) (i32.const 4)))
      (local.set $ends (i32.add (local.get $ends) (i32.const 4)))
      (br_if $strings (i32.lt_u (local.get $ends) (local.get $end)))))

  ;; ---- Checksums ----

  ;; Shortens a message without changing its CRC-32, as `checksum.ts` explains. The bytes before
  ;; `$tail` are folded into those from there to `$end`, and the result is written to `$out`. The 300
  ;; bytes before `$at` must be 0. Its plain loop is zlib's.
  (func $foldMessage (export "foldMessage") (param $at i32) (param $tail i32) (param $end i32) (param $out i32)
    (local $back i32)
    ;; Offsets cannot be negative, so all are counted from 300 bytes back.
    (local.set $back (i32.sub (local.get $at) (i32.const 300)))
    (local.set $tail (i32.sub (local.get $tail) (i32.const 300)))
    (local.set $end (i32.sub (local.get $end) (i32.const 300)))
    (loop $folded
      (v128.store offset=300 (local.get $back)
        (v128.xor
          (v128.xor
            (v128.xor (v128.load offset=300 (local.get $back)) (v128.load (local.get $back)))
            (v128.xor (v128.load offset=89 (local.get $back)) (v128.load offset=117 (local.get $back))))
          (v128.load offset=155 (local.get $back))))
      (local.set $back (i32.add (local.get $back) (i32.const 16)))
      (br_if $folded (i32.lt_u (local.get $back) (local.get $tail))))
    ;; The bytes of the tail stay, so they are cleared before later ones would take them in.
    (loop $kept
      (v128.store (local.get $out)
        (v128.xor
          (v128.xor
            (v128.xor (v128.load offset=300 (local.get $back)) (v128.load (local.get $back)))
            (v128.xor (v128.load offset=89 (local.get $back)) (v128.load offset=117 (local.get $back))))
          (v128.load offset=155 (local.get $back))))
      (v128.store offset=300 (local.get $back) (v128.const i64x2 0 0))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (local.set $back (i32.add (local.get $back) (i32.const 16)))
      (br_if $kept (i32.lt_u (local.get $back) (local.get $end)))))

  ;; ---- Doubles ----

  ;; The sum of doubles without NaN, in four parts that do not wait for each other.
  (func $sum (export "sum") (param $at i32) (param $end i32) (result f64)
    (local $ab v128) (local $cd v128) (local $a f64)
    (block $done
      (loop $fours
        (br_if $done (i32.gt_u (i32.add (local.get $at) (i32.const 32)) (local.get $end)))
        (local.set $ab (f64x2.add (local.get $ab) (v128.load (local.get $at))))
        (local.set $cd (f64x2.add (local.get $cd) (v128.load offset=16 (local.get $at))))
        (local.set $at (i32.add (local.get $at) (i32.const 32)))
        (br $fours)))
    (local.set $a (f64x2.extract_lane 0 (local.get $ab)))
    (block $done
      (loop $rest
        (br_if $done (i32.ge_u (local.get $at) (local.get $end)))
        (local.set $a (f64.add (local.get $a) (f64.load (local.get $at))))
        (local.set $at (i32.add (local.get $at) (i32.const 8)))
        (br $rest)))
    (f64.add
      (f64.add (local.get $a) (f64x2.extract_lane 1 (local.get $ab)))
      (f64.add (f64x2.extract_lane 0 (local.get $cd)) (f64x2.extract_lane 1 (local.get $cd)))))

  ;; The greatest double if `$sign` is 1, and the least if it is -1. NaN is skipped.
  (func $extreme (export "extreme") (param $at i32) (param $end i32) (param $sign f64) (result f64)
    (local $signs v128) (local $a v128) (local $b v128) (local $c v128)
    (local.set $signs (f64x2.splat (local.get $sign)))
    (local.set $a (local.tee $b (local.tee $c (v128.const f64x2 -inf -inf))))
    (block $done
      (loop $sixes
        (br_if $done (i32.gt_u (i32.add (local.get $at) (i32.const 48)) (local.get $end)))
        (local.set $a (f64x2.pmax (local.get $a) (f64x2.mul (v128.load (local.get $at)) (local.get $signs))))
        (local.set $b (f64x2.pmax (local.get $b) (f64x2.mul (v128.load offset=16 (local.get $at)) (local.get $signs))))
        (local.set $c (f64x2.pmax (local.get $c) (f64x2.mul (v128.load offset=32 (local.get $at)) (local.get $signs))))
        (local.set $at (i32.add (local.get $at) (i32.const 48)))
        (br $sixes)))
    (local.set $a (f64x2.pmax (local.get $a) (f64x2.pmax (local.get $b) (local.get $c))))
    (block $done
      (loop $rest
        (br_if $done (i32.ge_u (local.get $at) (local.get $end)))
        (local.set $a (f64x2.pmax (local.get $a) (f64x2.mul (v128.load64_splat (local.get $at)) (local.get $signs))))
        (local.set $at (i32.add (local.get $at) (i32.const 8)))
        (br $rest)))
    (f64.mul (f64.max (f64x2.extract_lane 0 (local.get $a)) (f64x2.extract_lane 1 (local.get $a))) (local.get $sign)))

  ;; Writes a double to `$out` for each range of `$data`: its sum if `$sign` is 0, and otherwise its
  ;; extreme. `$from` and `$to` have the row numbers of the ranges, and `$end` is that of `$from`.
  (func $reduceRanges (export "reduceRanges")
    (param $data i32) (param $from i32) (param $end i32) (param $to i32) (param $out i32) (param $sign f64)
    (local $first i32) (local $after i32)
    (loop $ranges
      (local.set $first (i32.add (local.get $data) (i32.shl (i32.load (local.get $from)) (i32.const 3))))
      (local.set $after (i32.add (local.get $data) (i32.shl (i32.load (local.get $to)) (i32.const 3))))
      (f64.store (local.get $out)
        (if (result f64) (f64.eq (local.get $sign) (f64.const 0))
          (then (call $sum (local.get $first) (local.get $after)))
          (else (call $extreme (local.get $first) (local.get $after) (local.get $sign)))))
      (local.set $out (i32.add (local.get $out) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (br_if $ranges (i32.lt_u (local.get $from) (local.get $end)))))

  ;; For a multiple of four doubles, writes two to `$out`: the sum of their distances from `$base`,
  ;; and the sum of the squares of those.
  (func $deviations (export "deviations") (param $at i32) (param $end i32) (param $out i32) (param $base f64)
    (local $bases v128) (local $x v128) (local $y v128)
    (local $ab v128) (local $cd v128) (local $abSquares v128) (local $cdSquares v128)
    (local.set $bases (f64x2.splat (local.get $base)))
    (loop $fours
      (local.set $x (f64x2.sub (v128.load (local.get $at)) (local.get $bases)))
      (local.set $y (f64x2.sub (v128.load offset=16 (local.get $at)) (local.get $bases)))
      (local.set $ab (f64x2.add (local.get $ab) (local.get $x)))
      (local.set $cd (f64x2.add (local.get $cd) (local.get $y)))
      (local.set $abSquares (f64x2.add (local.get $abSquares) (f64x2.mul (local.get $x) (local.get $x))))
      (local.set $cdSquares (f64x2.add (local.get $cdSquares) (f64x2.mul (local.get $y) (local.get $y))))
      (local.set $at (i32.add (local.get $at) (i32.const 32)))
      (br_if $fours (i32.lt_u (local.get $at) (local.get $end))))
    (local.set $x (f64x2.add (local.get $ab) (local.get $cd)))
    (local.set $y (f64x2.add (local.get $abSquares) (local.get $cdSquares)))
    (f64.store (local.get $out) (f64.add (f64x2.extract_lane 0 (local.get $x)) (f64x2.extract_lane 1 (local.get $x))))
    (f64.store offset=8 (local.get $out)
      (f64.add (f64x2.extract_lane 0 (local.get $y)) (f64x2.extract_lane 1 (local.get $y)))))

  ;; ---- Expressions ----
  ;;
  ;; These take whole pairs of doubles, and `$end` is that of `$out`. An operand comes with its step:
  ;; 16 for a vector, and 0 for a pair that stands for a constant. The plain loops are in `elementwise.ts`.

  ;; `$operation` is a value of `Operation`. A result whose size exceeds `$limit` becomes NaN.
  ;; Returns 1 if there was any.
  (func $calculate (export "calculate")
    (param $operation i32) (param $a i32) (param $aStep i32) (param $b i32) (param $bStep i32)
    (param $out i32) (param $end i32) (param $limit f64) (result i32)
    (local $x v128) (local $y v128) (local $limits v128) (local $nans v128) (local $size v128) (local $anyExceeds v128)
    (local.set $nans (f64x2.splat (f64.const nan)))
    (local.set $limits (f64x2.splat (local.get $limit)))
    (loop $pairs
      (local.set $x (v128.load (local.get $a)))
      (local.set $y (v128.load (local.get $b)))
      (local.set $x
        (block $result (result v128)
          (block $abs
            (block $ceil
              (block $floor
                (block $divide
                  (block $multiply
                    (block $subtract
                      (block $add
                        (br_if $add (i32.eqz (local.get $operation)))
                        (br_if $subtract (i32.eq (local.get $operation) (i32.const 1)))
                        (br_if $multiply (i32.eq (local.get $operation) (i32.const 2)))
                        (br_if $divide (i32.eq (local.get $operation) (i32.const 3)))
                        (br_if $floor (i32.eq (local.get $operation) (i32.const 4)))
                        (br_if $ceil (i32.eq (local.get $operation) (i32.const 5)))
                        (br $abs))
                      (br $result (f64x2.add (local.get $x) (local.get $y))))
                    (br $result (f64x2.sub (local.get $x) (local.get $y))))
                  (br $result (f64x2.mul (local.get $x) (local.get $y))))
                (br $result (f64x2.div (local.get $x) (local.get $y))))
              (br $result (f64x2.floor (local.get $x))))
            (br $result (f64x2.ceil (local.get $x))))
          (f64x2.abs (local.get $x))))
      (local.set $size (f64x2.abs (local.get $x)))
      (local.set $anyExceeds (v128.or (local.get $anyExceeds) (f64x2.gt (local.get $size) (local.get $limits))))
      ;; This also gives every NaN the same bits.
      (v128.store (local.get $out)
        (v128.bitselect (local.get $x) (local.get $nans) (f64x2.le (local.get $size) (local.get $limits))))
      (local.set $a (i32.add (local.get $a) (local.get $aStep)))
      (local.set $b (i32.add (local.get $b) (local.get $bStep)))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (br_if $pairs (i32.lt_u (local.get $out) (local.get $end))))
    (v128.any_true (local.get $anyExceeds)))

  ;; Writes `$less`, `$equal` or `$greater`, or NaN if an operand is.
  (func $compare (export "compare")
    (param $a i32) (param $aStep i32) (param $b i32) (param $bStep i32) (param $out i32) (param $end i32)
    (param $less f64) (param $equal f64) (param $greater f64)
    (local $x v128) (local $y v128) (local $nans v128) (local $ifLess v128) (local $ifEqual v128) (local $ifGreater v128)
    ;; At most one comparison holds, and its bits turn NaN into its result.
    (local.set $nans (f64x2.splat (f64.const nan)))
    (local.set $ifLess (v128.xor (local.get $nans) (f64x2.splat (local.get $less))))
    (local.set $ifEqual (v128.xor (local.get $nans) (f64x2.splat (local.get $equal))))
    (local.set $ifGreater (v128.xor (local.get $nans) (f64x2.splat (local.get $greater))))
    (loop $pairs
      (local.set $x (v128.load (local.get $a)))
      (local.set $y (v128.load (local.get $b)))
      (v128.store (local.get $out)
        (v128.xor
          (v128.xor (local.get $nans) (v128.and (f64x2.lt (local.get $x) (local.get $y)) (local.get $ifLess)))
          (v128.xor
            (v128.and (f64x2.eq (local.get $x) (local.get $y)) (local.get $ifEqual))
            (v128.and (f64x2.gt (local.get $x) (local.get $y)) (local.get $ifGreater)))))
      (local.set $a (i32.add (local.get $a) (local.get $aStep)))
      (local.set $b (i32.add (local.get $b) (local.get $bStep)))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (br_if $pairs (i32.lt_u (local.get $out) (local.get $end)))))

  ;; Three-valued `or` if `$isOr` is 1, and otherwise `and`.
  (func $connect (export "connect")
    (param $isOr i32) (param $a i32) (param $aStep i32) (param $b i32) (param $bStep i32) (param $out i32) (param $end i32)
    (local $x v128) (local $y v128) (local $zeros v128) (local $ones v128) (local $nans v128)
    (local $isTrue v128) (local $isFalse v128)
    (local.set $ones (f64x2.splat (f64.const 1)))
    (local.set $nans (f64x2.splat (f64.const nan)))
    (loop $pairs
      (local.set $x (f64x2.abs (v128.load (local.get $a))))
      (local.set $y (f64x2.abs (v128.load (local.get $b))))
      (if (local.get $isOr)
        (then
          (local.set $isTrue (v128.or (f64x2.gt (local.get $x) (local.get $zeros)) (f64x2.gt (local.get $y) (local.get $zeros))))
          (local.set $isFalse (v128.and (f64x2.eq (local.get $x) (local.get $zeros)) (f64x2.eq (local.get $y) (local.get $zeros)))))
        (else
          (local.set $isTrue (v128.and (f64x2.gt (local.get $x) (local.get $zeros)) (f64x2.gt (local.get $y) (local.get $zeros))))
          (local.set $isFalse (v128.or (f64x2.eq (local.get $x) (local.get $zeros)) (f64x2.eq (local.get $y) (local.get $zeros))))))
      (v128.store (local.get $out)
        (v128.andnot (v128.bitselect (local.get $ones) (local.get $nans) (local.get $isTrue)) (local.get $isFalse)))
      (local.set $a (i32.add (local.get $a) (local.get $aStep)))
      (local.set $b (i32.add (local.get $b) (local.get $bStep)))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (br_if $pairs (i32.lt_u (local.get $out) (local.get $end)))))

  ;; Writes `$a` where the condition is neither 0 nor NaN, and otherwise `$b`.
  (func $blend (export "blend")
    (param $condition i32) (param $conditionStep i32) (param $a i32) (param $aStep i32) (param $b i32) (param $bStep i32)
    (param $out i32) (param $end i32)
    (local $zeros v128)
    (loop $pairs
      (v128.store (local.get $out)
        (v128.bitselect (v128.load (local.get $a)) (v128.load (local.get $b))
          (f64x2.gt (f64x2.abs (v128.load (local.get $condition))) (local.get $zeros))))
      (local.set $condition (i32.add (local.get $condition) (local.get $conditionStep)))
      (local.set $a (i32.add (local.get $a) (local.get $aStep)))
      (local.set $b (i32.add (local.get $b) (local.get $bStep)))
      (local.set $out (i32.add (local.get $out) (i32.const 16)))
      (br_if $pairs (i32.lt_u (local.get $out) (local.get $end)))))

  ;; For a multiple of four doubles, writes six to `$out`: four partial sums of those that are not
  ;; NaN, and two partial counts. The plain loop is in `known-sum.ts`.
  (func $sumKnown (export "sumKnown") (param $at i32) (param $end i32) (param $out i32)
    (local $x v128) (local $y v128) (local $xKnown v128) (local $yKnown v128)
    (local $ab v128) (local $cd v128) (local $counts v128)
    (loop $fours
      (local.set $x (v128.load (local.get $at)))
      (local.set $y (v128.load offset=16 (local.get $at)))
      (local.set $xKnown (f64x2.eq (local.get $x) (local.get $x)))
      (local.set $yKnown (f64x2.eq (local.get $y) (local.get $y)))
      (local.set $ab (f64x2.add (local.get $ab) (v128.and (local.get $x) (local.get $xKnown))))
      (local.set $cd (f64x2.add (local.get $cd) (v128.and (local.get $y) (local.get $yKnown))))
      ;; A comparison that holds gives -1.
      (local.set $counts (i64x2.sub (local.get $counts) (i64x2.add (local.get $xKnown) (local.get $yKnown))))
      (local.set $at (i32.add (local.get $at) (i32.const 32)))
      (br_if $fours (i32.lt_u (local.get $at) (local.get $end))))
    (v128.store (local.get $out) (local.get $ab))
    (v128.store offset=16 (local.get $out) (local.get $cd))
    (f64.store offset=32 (local.get $out) (f64.convert_i64_s (i64x2.extract_lane 0 (local.get $counts))))
    (f64.store offset=40 (local.get $out) (f64.convert_i64_s (i64x2.extract_lane 1 (local.get $counts)))))

  ;; ---- Filters ----
  ;;
  ;; These have one bit for each row. The plain loops are in `row-bits.ts` and `literal-search.ts`.

  ;; Writes a bit for each double, eight at a time: whether it lies in the closed range.
  (func $markRange (export "markRange") (param $at i32) (param $end i32) (param $bits i32) (param $low f64) (param $high f64)
    (local $lows v128) (local $highs v128) (local $a v128) (local $b v128) (local $c v128) (local $d v128)
    (local.set $lows (f64x2.splat (local.get $low)))
    (local.set $highs (f64x2.splat (local.get $high)))
    (loop $eights
      (local.set $a (v128.load (local.get $at)))
      (local.set $b (v128.load offset=16 (local.get $at)))
      (local.set $c (v128.load offset=32 (local.get $at)))
      (local.set $d (v128.load offset=48 (local.get $at)))
      ;; Two narrowings leave 16 bits of each comparison's 64.
      (i32.store8 (local.get $bits)
        (i16x8.bitmask
          (i16x8.narrow_i32x4_s
            (i16x8.narrow_i32x4_s
              (v128.and (f64x2.ge (local.get $a) (local.get $lows)) (f64x2.le (local.get $a) (local.get $highs)))
              (v128.and (f64x2.ge (local.get $b) (local.get $lows)) (f64x2.le (local.get $b) (local.get $highs))))
            (i16x8.narrow_i32x4_s
              (v128.and (f64x2.ge (local.get $c) (local.get $lows)) (f64x2.le (local.get $c) (local.get $highs)))
              (v128.and (f64x2.ge (local.get $d) (local.get $lows)) (f64x2.le (local.get $d) (local.get $highs)))))))
      (local.set $bits (i32.add (local.get $bits) (i32.const 1)))
      (local.set $at (i32.add (local.get $at) (i32.const 64)))
      (br_if $eights (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Writes a bit for each 32-bit code, sixteen at a time: the bit of `$wanted` that has this number.
  ;; The codes must be below 128, so that one swizzle finds the bytes of those bits, and another their masks.
  (func $markCodes (export "markCodes") (param $at i32) (param $end i32) (param $bits i32) (param $wanted i32)
    (local $table v128) (local $masks v128) (local $sevens v128) (local $codes v128) (local $mask v128)
    (local.set $table (v128.load (local.get $wanted)))
    (local.set $masks (i64x2.splat (i64.const 0x8040201008040201)))
    (local.set $sevens (i8x16.splat (i32.const 7)))
    (loop $sixteens
      (local.set $codes
        (i8x16.narrow_i16x8_s
          (i16x8.narrow_i32x4_s (v128.load (local.get $at)) (v128.load offset=16 (local.get $at)))
          (i16x8.narrow_i32x4_s (v128.load offset=32 (local.get $at)) (v128.load offset=48 (local.get $at)))))
      (local.set $mask (i8x16.swizzle (local.get $masks) (v128.and (local.get $codes) (local.get $sevens))))
      (i32.store16 (local.get $bits)
        (i8x16.bitmask
          (i8x16.eq (local.get $mask)
            (v128.and (local.get $mask) (i8x16.swizzle (local.get $table) (i8x16.shr_u (local.get $codes) (i32.const 3)))))))
      (local.set $bits (i32.add (local.get $bits) (i32.const 2)))
      (local.set $at (i32.add (local.get $at) (i32.const 64)))
      (br_if $sixteens (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Writes the numbers of the bits that are set as 32-bit integers, and returns the address after them.
  (func $listBits (export "listBits") (param $at i32) (param $end i32) (param $out i32) (result i32)
    (local $word i64) (local $first i32) (local $fours v128) (local $wordEnd i32)
    (loop $words
      (local.set $word (i64.load (local.get $at)))
      ;; A measurement that passes a filter tends to do so for a while.
      (if (i64.eq (local.get $word) (i64.const -1))
        (then
          (local.set $fours (i32x4.add (i32x4.splat (local.get $first)) (v128.const i32x4 0 1 2 3)))
          (local.set $wordEnd (i32.add (local.get $out) (i32.const 256)))
          (loop $all
            (v128.store (local.get $out) (local.get $fours))
            (local.set $fours (i32x4.add (local.get $fours) (v128.const i32x4 4 4 4 4)))
            (local.set $out (i32.add (local.get $out) (i32.const 16)))
            (br_if $all (i32.lt_u (local.get $out) (local.get $wordEnd))))
          (local.set $word (i64.const 0))))
      (if (i64.ne (local.get $word) (i64.const 0))
        (then
          (loop $ones
            (i32.store (local.get $out) (i32.add (local.get $first) (i32.wrap_i64 (i64.ctz (local.get $word)))))
            (local.set $out (i32.add (local.get $out) (i32.const 4)))
            (local.set $word (i64.and (local.get $word) (i64.sub (local.get $word) (i64.const 1))))
            (br_if $ones (i64.ne (local.get $word) (i64.const 0))))))
      (local.set $first (i32.add (local.get $first) (i32.const 64)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $words (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $out))

  ;; The next two set the bits of those strings that have a literal, among the rows from the number
  ;; `$row` to the number `$endRow`. A string's address is `$text` plus its entry in `$offsets`.
  ;; `$literal` has 32 bytes and then 32 masks. A byte of the text fits if its `or` with the mask is the literal's.

  ;; The literal begins at the start of the string or, if the value `$back` is not 0, so many bytes
  ;; before its end. The string's length exceeds the value `$least` by at most the value `$span`.
  (func $markAnchored (export "markAnchored")
    (param $text i32) (param $offsets i32) (param $row i32) (param $endRow i32) (param $bits i32) (param $literal i32)
    (param $back i32) (param $least i32) (param $span i32)
    (local $start i32) (local $after i32) (local $at i32) (local $byte i32)
    (local $head v128) (local $tail v128) (local $headMasks v128) (local $tailMasks v128)
    (local.set $head (v128.load (local.get $literal)))
    (local.set $tail (v128.load offset=16 (local.get $literal)))
    (local.set $headMasks (v128.load offset=32 (local.get $literal)))
    (local.set $tailMasks (v128.load offset=48 (local.get $literal)))
    (local.set $offsets (i32.add (local.get $offsets) (i32.shl (local.get $row) (i32.const 2))))
    (loop $rows
      (local.set $start (i32.load (local.get $offsets)))
      (local.set $after (i32.load offset=4 (local.get $offsets)))
      ;; A string that is too short is compared from its start, so that no address lies before the text.
      (local.set $at
        (i32.add (local.get $text)
          (select (i32.sub (local.get $after) (local.get $back)) (local.get $start)
            (i32.lt_u (i32.sub (local.get $back) (i32.const 1)) (i32.sub (local.get $after) (local.get $start))))))
      (if
        (i32.and
          (i32.le_u (i32.sub (i32.sub (local.get $after) (local.get $start)) (local.get $least)) (local.get $span))
          (i8x16.all_true
            (v128.and
              (i8x16.eq (v128.or (v128.load (local.get $at)) (local.get $headMasks)) (local.get $head))
              (i8x16.eq (v128.or (v128.load offset=16 (local.get $at)) (local.get $tailMasks)) (local.get $tail)))))
        (then
          (local.set $byte (i32.add (local.get $bits) (i32.shr_u (local.get $row) (i32.const 3))))
          (i32.store8 (local.get $byte)
            (i32.or (i32.load8_u (local.get $byte)) (i32.shl (i32.const 1) (i32.and (local.get $row) (i32.const 7)))))))
      (local.set $offsets (i32.add (local.get $offsets) (i32.const 4)))
      (local.set $row (i32.add (local.get $row) (i32.const 1)))
      (br_if $rows (i32.lt_u (local.get $row) (local.get $endRow)))))

  ;; The literal may lie anywhere, and has the value `$length`, which is not 0. Sixteen positions at
  ;; a time are tried by its first, middle and last byte, without regard to where strings end.
  (func $markContaining (export "markContaining")
    (param $text i32) (param $offsets i32) (param $row i32) (param $endRow i32) (param $bits i32) (param $literal i32)
    (param $length i32)
    (local $at i32) (local $end i32) (local $middle i32) (local $last i32) (local $found i32) (local $after i32) (local $byte i32)
    (local $firsts v128) (local $middles v128) (local $lasts v128)
    (local $firstMasks v128) (local $middleMasks v128) (local $lastMasks v128)
    (local.set $middle (i32.shr_u (local.get $length) (i32.const 1)))
    (local.set $last (i32.sub (local.get $length) (i32.const 1)))
    (local.set $firsts (v128.load8_splat (local.get $literal)))
    (local.set $middles (v128.load8_splat (i32.add (local.get $literal) (local.get $middle))))
    (local.set $lasts (v128.load8_splat (i32.add (local.get $literal) (local.get $last))))
    (local.set $firstMasks (v128.load8_splat offset=32 (local.get $literal)))
    (local.set $middleMasks (v128.load8_splat offset=32 (i32.add (local.get $literal) (local.get $middle))))
    (local.set $lastMasks (v128.load8_splat offset=32 (i32.add (local.get $literal) (local.get $last))))
    (local.set $end (i32.add (local.get $text) (i32.load (i32.add (local.get $offsets) (i32.shl (local.get $endRow) (i32.const 2))))))
    (local.set $offsets (i32.add (local.get $offsets) (i32.shl (local.get $row) (i32.const 2))))
    (local.set $at (i32.add (local.get $text) (i32.load (local.get $offsets))))
    (loop $candidates
      (block $hasCandidate
        (loop $sixteens
          (if (i32.ge_u (local.get $at) (local.get $end)) (then (return)))
          (local.set $found
            (i8x16.bitmask
              (v128.and
                (i8x16.eq (v128.or (v128.load (local.get $at)) (local.get $firstMasks)) (local.get $firsts))
                (v128.and
                  (i8x16.eq
                    (v128.or (v128.load (i32.add (local.get $at) (local.get $middle))) (local.get $middleMasks))
                    (local.get $middles))
                  (i8x16.eq
                    (v128.or (v128.load (i32.add (local.get $at) (local.get $last))) (local.get $lastMasks))
                    (local.get $lasts))))))
          (br_if $hasCandidate (local.get $found))
          (local.set $at (i32.add (local.get $at) (i32.const 16)))
          (br $sixteens)))
      (local.set $at (i32.add (local.get $at) (i32.ctz (local.get $found))))
      (if (i32.ge_u (local.get $at) (local.get $end)) (then (return)))
      (if
        (i8x16.all_true
          (v128.and
            (i8x16.eq (v128.or (v128.load (local.get $at)) (v128.load offset=32 (local.get $literal))) (v128.load (local.get $literal)))
            (i8x16.eq
              (v128.or (v128.load offset=16 (local.get $at)) (v128.load offset=48 (local.get $literal)))
              (v128.load offset=16 (local.get $literal)))))
        (then
          ;; Go on to the string in which the occurrence begins.
          (block $reached
            (loop $rows
              (local.set $after (i32.add (local.get $text) (i32.load offset=4 (local.get $offsets))))
              (br_if $reached (i32.gt_u (local.get $after) (local.get $at)))
              (local.set $offsets (i32.add (local.get $offsets) (i32.const 4)))
              (local.set $row (i32.add (local.get $row) (i32.const 1)))
              (br $rows)))
          (if (i32.le_u (i32.add (local.get $at) (local.get $length)) (local.get $after))
            (then
              (local.set $byte (i32.add (local.get $bits) (i32.shr_u (local.get $row) (i32.const 3))))
              (i32.store8 (local.get $byte)
                (i32.or (i32.load8_u (local.get $byte)) (i32.shl (i32.const 1) (i32.and (local.get $row) (i32.const 7)))))))
          ;; Either way, a later occurrence in this string would change nothing.
          (local.set $at (local.get $after)))
        (else (local.set $at (i32.add (local.get $at) (i32.const 1)))))
      (br $candidates))))
