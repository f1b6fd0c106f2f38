#include "broker/topology/definitions/offline_export.h"

#include "persistence/definitions/definition_store.h"
#include "persistence/directory/data_directory.h"
#include "persistence/recovery/missing_definitions.h"

namespace coney {

StorageResult<std::string> export_data_directory(const std::filesystem::path& directory,
                                                 const DefinitionsExportHeader& header) {
  auto paths = DataDirectory::inspect(directory);
  if (!paths) return paths.error();
  if (auto missing = find_missing_definitions(real_file_system(), *paths)) return *missing;
  auto stored = DefinitionStore::read(paths->definitions_path());
  if (!stored) return stored.error();
  return export_definitions(stored->definitions, header) + "\n";
}

}  // namespace coney
