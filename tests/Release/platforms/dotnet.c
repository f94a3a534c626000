// The runtime packs for Windows lack dotnet.exe, whose only job is to call hostfxr.dll.
#include <wchar.h>

int hostfxr_main(int count, wchar_t **arguments);

int wmain(int count, wchar_t **arguments) { return hostfxr_main(count, arguments); }
