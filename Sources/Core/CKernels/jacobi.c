// Jacobi's methods in row-cyclic order (Golub and Van Loan, "Matrix Computations", sections 8.5 and 8.6). The order of
// the rotations decides the order and the signs of the results, so it is kept; only independent work is rearranged.
//
// A pass is the rotations of one column p with each later column. Rotations are fast Givens rotations (section 5.1.13):
// a column is stored divided by its scale, which collects the cosines of a sweep. Rows that no later angle depends on
// get the rotations of 16 passes at once, while they are in the cache.
#include "CKernels.h"
#include "clones.h"
#include "lanes.h"

/// The rows of a panel, and the passes of a batch.
enum { panel_rows = 16, sweeps_max = 60 };

/// A column with a smaller weight waits for the next sweep, because its stored elements could overflow.
static const double weight_min = 0x1p-600;

/// The rotation `x, y = x + to_x * y, y + to_y * x` of stored columns.
typedef struct {
  double to_x, to_y;
} rotation;

typedef struct {
  size_t columns;
  /// `columns` and the number of rows, rounded up to whole panels. The padding is zero.
  size_t width, height;
  /// A symmetric matrix is stored as `vectors`, any other column by column.
  double *matrix;
  /// The product of all rotations, panel by panel; within a panel column by column.
  double *vectors;
  /// The squared scale of each column; between sweeps the scale itself.
  double *weights;
  /// The diagonal of the symmetric matrix, or the squared norms of the columns; not scaled.
  double *diagonal;
  /// `width` rotations for each pass of the batch.
  rotation *batch;
} jacobi;

static size_t padded(size_t count) { return (count + panel_rows - 1) / panel_rows * panel_rows; }

/// Only a square matrix may be stored in panels; a tall one would waste memory on more columns.
static size_t matrix_room(size_t rows, size_t columns) {
  return padded(rows) * (rows == columns ? padded(columns) : columns);
}

size_t weir_jacobi_room(size_t rows, size_t columns) {
  return 8 + matrix_room(rows, columns) + padded(columns) * (padded(columns) + 2 + 2 * panel_rows);
}

WEIR_INLINE double *in_panels(double *panels, size_t width, size_t row, size_t column) {
  return panels + (row / panel_rows * width + column) * panel_rows + row % panel_rows;
}

static jacobi arranged(double *room, size_t rows, size_t columns) {
  jacobi state = {.columns = columns, .width = padded(columns), .height = padded(rows)};
  state.matrix = room + (-(uintptr_t)room & 63) / sizeof(double);
  state.vectors = state.matrix + matrix_room(rows, columns);
  state.weights = state.vectors + state.width * state.width;
  state.diagonal = state.weights + state.width;
  state.batch = (rotation *)(state.diagonal + state.width);
  for (size_t column = 0; column < columns; column++) *in_panels(state.vectors, state.width, column, column) = 1;
  return state;
}

/// The square of the element at (p, q) of a symmetric matrix.
WEIR_INLINE double true_square(const double *weights, size_t p, size_t q, double stored) {
  return (stored * weights[q]) * (stored * weights[p]);
}

/// Whether that element is a rounding error beside its diagonal elements, or so small that its square could underflow.
WEIR_INLINE bool is_negligible(const double *diagonal, const double *weights, size_t p, size_t q, double stored) {
  return !(true_square(weights, p, q, stored) > 1e-30 * fabs(diagonal[p] * diagonal[q]) + 1e-300);
}

/// The rotation that clears that element. Updates the diagonal and the weights.
WEIR_INLINE rotation clearing(double *diagonal, double *weights, size_t p, size_t q, double stored) {
  double square = true_square(weights, p, q, stored);
  double half = (diagonal[q] - diagonal[p]) / 2, radius = __builtin_sqrt(half * half + square);
  double sum = fabs(half) + radius, cosine_square = sum / (2 * radius);
  // The tangent is the element divided by this; 1 when the diagonal elements are equal.
  double divisor = copysign(sum, half == 0 ? stored : half), share = stored / divisor;
  rotation turn = {-share * weights[q], share * weights[p]};
  diagonal[p] -= square / divisor;
  diagonal[q] += square / divisor;
  weights[p] *= cosine_square;
  weights[q] *= cosine_square;
  return turn;
}

WEIR_INLINE void rotate(double4 *x, double4 *y, rotation turn) {
  double4 to_x = turn.to_x * *y, to_y = turn.to_y * *x;
  *y += to_y;
  *x += to_x;
}

WEIR_INLINE bool is_identity(const rotation *turn) {
  uint64_t bits;
  memcpy(&bits, &turn->to_x, sizeof bits);
  return bits == 0;
}

/// Applies to one panel the rotations of the batch that begins with pass `first`, with the columns from `from` up to
/// `end`. Two passes share each load and store.
WEIR_INLINE void rotate_panel(const jacobi *state, size_t first, size_t from, size_t end, double *panel) {
  double4(*columns)[4] = (double4(*)[4])panel;
  const size_t width = state->width;
  const rotation *turns = state->batch;
  for (size_t p = first; p < first + panel_rows; p += 2, turns += 2 * width) {
    const rotation *next_turns = turns + width;
    double4 x[4], next_x[4];
    for (int part = 0; part < 4; part++) x[part] = columns[p][part], next_x[part] = columns[p + 1][part];
    for (int part = 0; part < 4 && from == first; part++) rotate(x + part, next_x + part, turns[p + 1]);
    for (size_t q = from == first ? p + 2 : from; q < end; q++) {
      rotation turn = turns[q], next_turn = next_turns[q];
      if (is_identity(turns + q) && is_identity(next_turns + q)) continue;
      for (int part = 0; part < 4; part++) {
        double4 y = columns[q][part];
        rotate(x + part, &y, turn);
        rotate(next_x + part, &y, next_turn);
        columns[q][part] = y;
      }
    }
    for (int part = 0; part < 4; part++) columns[p][part] = x[part], columns[p + 1][part] = next_x[part];
  }
}

/// Applies the batch that begins with pass `first` to the first `rows` rows of `panels`.
WEIR_CLONES
static void rotate_panels(const jacobi *state, size_t first, double *panels, size_t rows, weir_stop_test is_stopped) {
  for (size_t row = 0; row < rows && !is_stopped(); row += panel_rows)
    rotate_panel(state, first, first, state->columns, panels + row * state->width);
}

/// Turns the weights into scales, and multiplies the vectors by them.
static void unscale_vectors(const jacobi *state, weir_stop_test is_stopped) {
  for (size_t column = 0; column < state->columns; column++) state->weights[column] = sqrt(state->weights[column]);
  for (size_t row = 0; row < state->width && !is_stopped(); row += panel_rows) {
    for (size_t column = 0; column < state->columns; column++) {
      double *values = in_panels(state->vectors, state->width, row, column), scale = state->weights[column];
      for (int lane = 0; lane < panel_rows; lane++) values[lane] *= scale;
    }
  }
}

static void reset_weights(const jacobi *state) {
  for (size_t column = 0; column < state->width; column++) state->weights[column] = 1;
}

static void copy_vectors(const jacobi *state, double *vectors, weir_stop_test is_stopped) {
  for (size_t column = 0; column < state->columns && !is_stopped(); column++) {
    for (size_t row = 0; row < state->columns; row++)
      vectors[column * state->columns + row] = *in_panels(state->vectors, state->width, row, column);
  }
}

// Symmetric matrices, stored in panels. A tile is a square of `panel_rows` rows and columns. Tiles on the diagonal hold
// only the elements below it, and zeros.

/// The rows and columns of the batch, and after them those of one later tile: all that their angles depend on.
typedef struct {
  /// Below the diagonal only, column by column.
  double matrix[2 * panel_rows][2 * panel_rows];
  double diagonal[2 * panel_rows], weights[2 * panel_rows];
} submatrix;

WEIR_INLINE double *tile_at(const jacobi *state, size_t row, size_t column) {
  return state->matrix + row * state->width + column * panel_rows;
}

/// Copies the tile at (`row`, `column`) across the diagonal.
WEIR_INLINE void mirror(const jacobi *state, size_t row, size_t column) {
  const double4 *source = (const double4 *)tile_at(state, row, column);
  double4 *target = (double4 *)tile_at(state, column, row);
  for (int down = 0; down < 4; down++) {
    for (int across = 0; across < 4; across++) {
      double4 tile[4];
      for (int lane = 0; lane < 4; lane++) tile[lane] = source[(4 * across + lane) * 4 + down];
      transpose(tile);
      for (int lane = 0; lane < 4; lane++) target[(4 * down + lane) * 4 + across] = tile[lane];
    }
  }
}

WEIR_INLINE void copy_rows(double *own, double *other, bool is_loading) {
  memcpy(is_loading ? own : other, is_loading ? other : own, panel_rows * sizeof(double));
}

/// Loads or stores the rows of `part` from `offset` on, which are those of the matrix from `row` on.
WEIR_INLINE void exchange(
    const jacobi *state, submatrix *part, size_t offset, size_t first, size_t row, bool is_loading) {
  for (size_t column = 0; column < offset + panel_rows; column++) {
    double *values = tile_at(state, row, column < offset ? first + column : row + column - offset);
    copy_rows(part->matrix[column] + offset, values, is_loading);
  }
  copy_rows(part->diagonal + offset, state->diagonal + row, is_loading);
  copy_rows(part->weights + offset, state->weights + row, is_loading);
}

/// Finds the rotations of `p` with the columns from `from` up to `end`, and applies each to the rows below its pivot.
/// - Returns: whether there is any.
WEIR_INLINE bool rotate_columns(submatrix *part, size_t p, size_t from, size_t end, rotation *turns) {
  double *x = part->matrix[p], pivot = x[from];
  bool has_rotated = false;
  for (size_t q = from; q < end; q++) {
    double *y = part->matrix[q], stored = pivot;
    size_t next = q + 1 < end ? q + 1 : q;
    pivot = x[next];
    x[q] = 0;
    if (is_negligible(part->diagonal, part->weights, p, q, stored)) continue;
    rotation turn = turns[q] = clearing(part->diagonal, part->weights, p, q, stored);
    // The next angle need not wait for the loop.
    pivot += turn.to_x * y[next];
    for (size_t row = (q + 1) / 4 * 4; row < end; row += 4) rotate((double4 *)(x + row), (double4 *)(y + row), turn);
    has_rotated = true;
  }
  return has_rotated;
}

/// Applies these rotations to the rows of the four columns from `first` on.
WEIR_INLINE void rotate_rows(submatrix *part, size_t p, size_t from, size_t end, size_t first, const rotation *turns) {
  double(*columns)[2 * panel_rows] = part->matrix + first, *own = part->matrix[p] + first;
  double4 x = *(double4 *)own;
  if (first < p) x += (double4){columns[0][p], columns[1][p], columns[2][p], columns[3][p]};
  for (size_t q = first > from ? first : from / 4 * 4; q < end; q += 4) {
    double4 tile[4];
    for (int lane = 0; lane < 4; lane++) tile[lane] = *(double4 *)(columns[lane] + q);
    transpose(tile);
    for (int row = 0; row < 4; row++) rotate(&x, tile + row, turns[q + row]);
    transpose(tile);
    for (int lane = 0; lane < 4; lane++) *(double4 *)(columns[lane] + q) = tile[lane];
  }
  for (size_t lane = 0; lane < 4 && first + lane < p; lane++) columns[lane][p] = x[lane], x[lane] = 0;
  *(double4 *)own = x;
}

/// Finds the rotations of the batch with the columns of the tile that is at `offset` in `part` and at `column` in the
/// matrix, and applies them to `part`.
/// - Returns: whether there is any.
WEIR_INLINE bool rotate_submatrix(const jacobi *state, submatrix *part, size_t offset, size_t column) {
  const size_t end = offset + panel_rows;
  for (size_t index = 0; index < end; index++) {
    if (part->weights[index] < weight_min) return false;
  }
  bool has_rotated = false;
  for (size_t p = 0; p < panel_rows && p + 1 < end; p++) {
    rotation *turns = state->batch + p * state->width + column - offset;
    size_t from = offset > p ? offset : p + 1;
    if (!rotate_columns(part, p, from, end, turns)) continue;
    for (size_t first = 0; first < end; first += 4) rotate_rows(part, p, from, end, first, turns);
    has_rotated = true;
  }
  return has_rotated;
}

/// Runs the batch that begins with pass `first` on the rows from there on.
/// - Returns: whether it has any rotation.
WEIR_CLONES
static bool symmetric_batch(const jacobi *state, size_t first, weir_stop_test is_stopped) {
  _Alignas(64) submatrix part = {0};
  bool has_rotated = false;
  memset(state->batch, 0, panel_rows * state->width * sizeof(rotation));
  exchange(state, &part, 0, first, first, true);
  for (size_t column = first; column < state->width && !is_stopped(); column += panel_rows) {
    bool is_later = column > first;
    if (is_later) exchange(state, &part, panel_rows, first, column, true);
    bool rotates = rotate_submatrix(state, &part, is_later ? panel_rows : 0, column);
    if (is_later) exchange(state, &part, panel_rows, first, column, false);
    for (size_t row = first + panel_rows; row < state->width && rotates; row += panel_rows) {
      if (row == column) continue;
      rotate_panel(state, first, column, column + panel_rows, tile_at(state, row, 0));
      if (is_later) mirror(state, row, column);
    }
    has_rotated |= rotates;
  }
  exchange(state, &part, 0, first, first, false);
  for (size_t row = first + panel_rows; row < state->width; row += panel_rows) mirror(state, row, first);
  return has_rotated;
}

WEIR_CLONES
static void symmetric_sweep(const jacobi *state, weir_stop_test is_stopped) {
  const size_t width = state->width;
  reset_weights(state);
  for (size_t first = 0; first < width && !is_stopped(); first += panel_rows) {
    if (!symmetric_batch(state, first, is_stopped)) continue;
    rotate_panels(state, first, state->matrix, first, is_stopped);
    rotate_panels(state, first, state->vectors, width, is_stopped);
  }
  unscale_vectors(state, is_stopped);
  for (size_t row = 0; row < width && !is_stopped(); row += panel_rows) {
    for (size_t column = row; column < width; column++) {
      double *values = tile_at(state, row, column), scale = state->weights[column];
      for (int lane = 0; lane < panel_rows; lane++) values[lane] = values[lane] * scale * state->weights[row + lane];
    }
    for (size_t column = row + panel_rows; column < width; column += panel_rows) mirror(state, row, column);
  }
}

void weir_jacobi_eigen(
    const double *matrix, size_t size, double *values, double *vectors, double *room, weir_stop_test is_stopped) {
  const jacobi state = arranged(room, size, size);
  for (size_t column = 0; column < size && !is_stopped(); column++) {
    state.diagonal[column] = matrix[column * size + column];
    for (size_t row = column + 1; row < size; row++) {
      *in_panels(state.matrix, state.width, row, column) = matrix[column * size + row];
      if (row >= padded(column + 1)) *in_panels(state.matrix, state.width, column, row) = matrix[column * size + row];
    }
  }
  for (int sweep = 0; sweep < sweeps_max && !is_stopped(); sweep++) {
    double off_diagonal = weir_dot(state.matrix, state.matrix, state.width * state.width, 0);
    if (!(off_diagonal > 1e-32 * weir_dot(state.diagonal, state.diagonal, size, off_diagonal))) break;
    symmetric_sweep(&state, is_stopped);
  }
  memcpy(values, state.diagonal, size * sizeof(double));
  copy_vectors(&state, vectors, is_stopped);
}

// One-sided rotations of any matrix: those of the symmetric matrix of its columns' inner products.

/// Rotates `x` and `y`.
/// - Returns: the inner product of the new `x` and `next`.
WEIR_INLINE double rotate_and_multiply(double4 *x, double4 *y, const double4 *next, size_t rows, rotation turn) {
  double4 sums[4] = {{0}};
  for (size_t index = 0; index < rows / 4; index += 4) {
    for (int part = 0; part < 4; part++) {
      double4 own = x[index + part];
      rotate(&own, y + index + part, turn);
      x[index + part] = own;
      sums[part] += own * next[index + part];
    }
  }
  return total(sums);
}

WEIR_INLINE void measure(const jacobi *state, size_t column) {
  const double *values = state->matrix + column * state->height;
  state->diagonal[column] = weir_dot(values, values, state->height, 0) * state->weights[column];
}

/// Makes column `p` orthogonal to each later one in turn.
/// - Returns: whether there was any rotation.
WEIR_CLONES
static bool one_sided_pass(const jacobi *state, size_t p, rotation *turns, weir_stop_test is_stopped) {
  const size_t height = state->height;
  double *x = state->matrix + p * height, *norms = state->diagonal, *weights = state->weights;
  double product = weir_dot(x, x + height, height, 0);
  bool has_rotated = false;
  measure(state, p);
  for (size_t q = p + 1; q < state->columns && !is_stopped(); q++) {
    double *y = state->matrix + q * height, *next = q + 1 < state->columns ? y + height : y;
    double x_norm = norms[p], y_norm = norms[q];
    if (is_negligible(norms, weights, p, q, product) || weights[p] < weight_min || weights[q] < weight_min) {
      product = weir_dot(x, next, height, 0);
      continue;
    }
    turns[q] = clearing(norms, weights, p, q, product);
    product = rotate_and_multiply((double4 *)x, (double4 *)y, (double4 *)next, height, turns[q]);
    // A norm that the update has cancelled lacks digits.
    if (norms[p] < x_norm / 4) measure(state, p);
    if (norms[q] < y_norm / 4) measure(state, q);
    has_rotated = true;
  }
  return has_rotated;
}

static bool one_sided_sweep(const jacobi *state, bool needs_vectors, weir_stop_test is_stopped) {
  bool has_rotated = false;
  reset_weights(state);
  for (size_t column = 0; column < state->columns && !is_stopped(); column++) measure(state, column);
  for (size_t first = 0; first < state->columns; first += panel_rows) {
    bool batch_has_rotated = false;
    memset(state->batch, 0, panel_rows * state->width * sizeof(rotation));
    for (size_t p = first; p < first + panel_rows && p + 1 < state->columns && !is_stopped(); p++)
      batch_has_rotated |= one_sided_pass(state, p, state->batch + (p - first) * state->width, is_stopped);
    if (batch_has_rotated && needs_vectors) rotate_panels(state, first, state->vectors, state->columns, is_stopped);
    has_rotated |= batch_has_rotated;
  }
  unscale_vectors(state, is_stopped);
  for (size_t column = 0; column < state->columns && !is_stopped(); column++) {
    double *values = state->matrix + column * state->height, scale = state->weights[column];
    for (size_t row = 0; row < state->height; row++) values[row] *= scale;
  }
  return has_rotated;
}

void weir_jacobi_orthogonalize(
    double *matrix, size_t rows, size_t columns, double *vectors, double *room, weir_stop_test is_stopped) {
  const jacobi state = arranged(room, rows, columns);
  for (size_t column = 0; column < columns && !is_stopped(); column++)
    memcpy(state.matrix + column * state.height, matrix + column * rows, rows * sizeof(double));
  for (int sweep = 0; sweep < sweeps_max && !is_stopped(); sweep++) {
    if (!one_sided_sweep(&state, vectors != NULL, is_stopped)) break;
  }
  for (size_t column = 0; column < columns && !is_stopped(); column++)
    memcpy(matrix + column * rows, state.matrix + column * state.height, rows * sizeof(double));
  if (vectors) copy_vectors(&state, vectors, is_stopped);
}
